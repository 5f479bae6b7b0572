import js from "@eslint/js";
import { defineConfig } from "eslint/config";
import typescript from "typescript-eslint";

export default defineConfig(js.configs.recommended, typescript.configs.recommendedTypeChecked, {
    languageOptions: { parserOptions: { projectService: true } },
    rules: {
        curly: ["error", "multi-line"],
        eqeqeq: "error",
        "max-lines": ["error", 300],
        "max-lines-per-function": ["error", 100],
        // The timers of clock.ts also work under the fake timers of a test.
        "no-restricted-globals": ["error", "setTimeout", "setInterval", "setImmediate", "queueMicrotask"],
        "no-undef": "off", // tsc checks the names
    },
});
