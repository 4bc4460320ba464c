/** An extension is unusable. The message is for the operator. */
export class ExtensionError extends Error {}
