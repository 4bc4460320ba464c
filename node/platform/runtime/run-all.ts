/**
 * Runs the tasks in order, continuing after failures, and then rejects with the first error.
 *
 * `isFatal` stops early for an error that the remaining tasks would also hit, possibly each after a long wait.
 */
export async function runAll(
  tasks: Iterable<() => Promise<unknown>>,
  isFatal: (error: unknown) => boolean = () => false,
): Promise<void> {
  const errors: unknown[] = [];
  for (const task of tasks) {
    try {
      await task();
    } catch (error) {
      errors.push(error);
      if (isFatal(error)) break;
    }
  }
  if (errors.length > 0) throw errors[0];
}
