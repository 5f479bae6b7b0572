/** Names the error classes, and makes `instanceof` also accept their objects from another copy of the package. */
export function brand(classes: Record<string, { prototype: Error }>): void {
    for (const [name, Class] of Object.entries(classes)) {
        Class.prototype.name = name;
        const mark = Symbol.for(`kontiki.${name}`);
        Object.defineProperty(Class.prototype, mark, { value: true });
        Object.defineProperty(Class, Symbol.hasInstance, {
            value(this: unknown, value: unknown): boolean {
                // An application's subclass inherits this method. That of `Error` also knows the saved errors of steps.
                if (this !== Class) return Error[Symbol.hasInstance].call(this, value);
                return typeof value === "object" && value !== null && mark in value;
            },
        });
    }
}
