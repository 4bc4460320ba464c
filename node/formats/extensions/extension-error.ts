/** An extension that must not be used; the message says why, to an operator. */
export class ExtensionError extends Error {}
