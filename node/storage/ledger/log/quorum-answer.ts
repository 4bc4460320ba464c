/** Translates quorum failures into errors with the code `no-quorum`, which other processes expect. */
import { QuorumError } from '#consensus/key-value-quorum.ts';

export async function withQuorumErrors<T>(pending: Promise<T>): Promise<T> {
  try {
    return await pending;
  } catch (error) {
    if (error instanceof QuorumError) throw unavailable(error.message);
    throw error;
  }
}

export function unavailable(message: string): Error & { code: string } {
  return Object.assign(new Error(message), { code: 'no-quorum' });
}
