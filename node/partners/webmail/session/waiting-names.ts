/** Sent messages that no gateway has yet, by their names in the mailbox. */
import type { ParentCalls } from '#node/platform/runtime/parent-calls.ts';

export async function waitingNames(parent: ParentCalls): Promise<readonly string[]> {
  return (await parent.call<readonly string[]>('waiting', {})).map((id) => `s.${id}`);
}
