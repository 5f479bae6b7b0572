/** Makes `instanceof` also accept the objects of these classes from another copy of the package. */
export function brand(classes: Record<string, { prototype: object }>): void {
    for (const [name, Class] of Object.entries(classes)) {
        const mark = Symbol.for(`kontiki.${name}`);
        Object.defineProperty(Class.prototype, mark, { value: true });
        Object.defineProperty(Class, Symbol.hasInstance, {
            value(this: unknown, value: unknown): boolean {
                // An application's subclass inherits this method.
                if (this !== Class) return Function.prototype[Symbol.hasInstance].call(this, value);
                return typeof value === "object" && value !== null && mark in value;
            },
        });
    }
}
