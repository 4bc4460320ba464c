/** By which methods a recipient of a held mail can be written to now, asked as the mail line asks it. */
import { plainClaim } from '#domain/mail/author.ts';
import type { Method } from '#domain/policy/facts.ts';
import type { FactsAnswer, FactsQuestion } from '#node/mail/protect/pipeline/facts.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { HeldWatchPorts } from './held-watch.ts';

export const nowPossible =
  (
    { webmail }: Pick<ReadModels, 'webmail'>,
    answer: (question: string, params: unknown) => Promise<unknown>,
  ): HeldWatchPorts['possible'] =>
  async (address, toClient, { sender: writer, heldAtMs: receivedAtMs }): Promise<readonly Method[]> => {
    const sender = webmail.hasServers() ? writer : null;
    const base = { sender, claim: plainClaim(null), zone: 'inside', receivedAtMs } as const;
    const question: FactsQuestion = { ...base, recipients: [address], ruleBooks: [] };
    // Where nobody says whether a certificate is revoked, the mail goes on waiting.
    const facts = (await answer('facts', question).catch(nothingWhenUnavailable)) as FactsAnswer | null;
    const [known] = facts?.recipients ?? [];
    const keys = toClient ? known?.client : known;
    return [
      ...(keys?.certificate ? ['smime' as const] : []),
      ...(keys?.openPgpKey ? ['openpgp' as const] : []),
      ...(!toClient && known?.webmail?.whyNot === '' ? ['webmail' as const] : []),
    ];
  };

function nothingWhenUnavailable(error: Error & { readonly code?: unknown }): null {
  if (error.code === 'unavailable') return null;
  throw error;
}
