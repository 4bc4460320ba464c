/** Edits the optional properties of a rule set, in which an absent property stands for the default. */

/** Sets an optional property, or removes it if the value is empty. */
export function withOptional<T extends object, Key extends keyof T>(
  object: T,
  key: Key,
  value: T[Key] | '',
): T {
  const { [key]: _, ...others } = object;
  return (value === '' ? others : { ...others, [key]: value }) as T;
}
