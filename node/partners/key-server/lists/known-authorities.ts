/**
 * Our own authorities as `publish` knows them: asked for again after some seconds at the soonest, however many strangers want
 * a list. While the inside is away the last ones serve, which are signed and say until when they are good.
 */
import type { PublicKeysPort, PublishedAuthority } from '#node/partners/key-server/questions/port.ts';

const ASK_AGAIN_MS = 5_000;

export function knownAuthorities(
  keys: Pick<PublicKeysPort, 'authorities'>,
  nowMs: () => number = () => performance.now(),
): () => Promise<readonly PublishedAuthority[]> {
  let revision: number | null = null;
  let known: readonly PublishedAuthority[] = [];
  let askedMs = -Infinity;
  let asking: Promise<void> = Promise.resolve();

  async function ask(): Promise<void> {
    const answer = await keys.authorities({ known: revision });
    if (answer === null) return;
    ({ revision, authorities: known } = answer);
  }

  return async () => {
    if (nowMs() - askedMs >= ASK_AGAIN_MS) {
      askedMs = nowMs();
      asking = ask();
    }
    await asking.catch((error: Error) => {
      askedMs = -Infinity;
      if (revision === null) throw Object.assign(error, { statusCode: 503 }); // There is nothing to serve yet.
    });
    return known;
  };
}
