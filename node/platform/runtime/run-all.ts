/**
 * Does one after the other, also those behind one that fails, so that nothing is held up by what does not concern it. Rejects at the end
 * with the first error.
 *
 * `concernsAll`: the next ones would fail in the same way, perhaps each after a long wait; then they are left for another time.
 */
export async function runAll(
  acts: Iterable<() => Promise<unknown>>,
  concernsAll: (error: unknown) => boolean = () => false,
): Promise<void> {
  const errors: unknown[] = [];
  for (const act of acts) {
    try {
      await act();
    } catch (error) {
      errors.push(error);
      if (concernsAll(error)) break;
    }
  }
  if (errors.length > 0) throw errors[0];
}
