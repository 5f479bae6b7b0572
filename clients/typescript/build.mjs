// Completes the output of tsc, so that the package also works inside an application's bundle.
// A bundle has no file from which the library's thread could start. So the thread's program becomes a string.
// A bundle in the format ESM has no `require`. So bundlers get ES modules, by the condition "module" of package.json.
import { readFileSync, writeFileSync } from "node:fs";
import { posix } from "node:path";

const modules = new Map();

/** Adds the CommonJS file with all that it requires, and gives the expression for its exports. */
function link(file) {
    if (!modules.has(file)) {
        modules.set(file, "");
        const linkSibling = (_, path) => link(posix.join(file, "..", path));
        modules.set(file, readFileSync(`dist/${file}`, "utf8").replace(/require\("(\.[^"]+)"\)/g, linkSibling));
    }
    return `load("${file}")`;
}

const start = link("engine/thread.js");
const source = JSON.stringify(`
const modules = {${[...modules].map(([file, code]) => `"${file}"(exports) {\n${code}}`).join(",\n")}};
const loaded = {};
function load(file) {
    if (!loaded[file]) modules[file]((loaded[file] = {}));
    return loaded[file];
}
${start};`);

writeFileSync("dist/engine/thread-source.js", `exports.THREAD_SOURCE = ${source};\n`);
writeFileSync("dist/module/engine/thread-source.js", `export const THREAD_SOURCE = ${source};\n`);
writeFileSync("dist/module/package.json", '{ "type": "module" }\n');
