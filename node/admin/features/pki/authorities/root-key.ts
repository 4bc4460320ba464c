/** The root's private key in a safe, for the management. */

import { withConsent } from '#node/admin/features/access/approvals/require-approval.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { metaOf, seen, unavailable } from '#node/admin/server/api/service-deps.ts';
import type { RootKeyRefusal, RootKeyResult } from '#node/pki/ca/root-key.ts';
import type { AuthoritiesParts } from './authorities-deps.ts';
import type { AuthoritiesPort } from './authorities-types.ts';

const WORDS: Readonly<Record<RootKeyRefusal, string>> = {
  unknown: 'There is no root yet.',
  'key-is-away': 'Its key is not here any more: it lies in your safe.',
  'key-is-here': 'Its key is here: nothing has to be brought back.',
  'another-key': 'This file does not hold the private key of the root.',
};

export function rootKeyPort(
  parts: AuthoritiesParts,
): Pick<AuthoritiesPort, 'saveKey' | 'removeKey' | 'lendKey'> {
  const { rootKey } = parts.authority;

  async function done<T>(running: Promise<RootKeyResult<T>>): Promise<T> {
    const result = await running.catch((error: Error) => {
      throw unavailable(error);
    });
    if (result.kind === 'refused') throw new AdminRefusal('not-allowed', WORDS[result.refusal]);
    await seen(parts);
    return result.value;
  }

  const isAway = (): boolean =>
    [...parts.models.authorities.authorities()].some(({ keyIsAway }) => keyIsAway);

  return {
    async saveKey({ password }, by: Actor) {
      if (isAway()) throw new AdminRefusal('not-allowed', WORDS['key-is-away']);
      const deed = { act: 'take-root-key', about: {} } as const;
      return withConsent(parts, deed, by, async () => {
        const bytes = await done(rootKey.save(password, metaOf(by)));
        return { fileName: 'root-key.p12', mediaType: 'application/x-pkcs12', bytes };
      });
    },
    async removeKey(file, by) {
      await done(rootKey.remove(file, metaOf(by)));
    },
    async lendKey(file, by) {
      return { untilMs: await done(rootKey.lend(file, metaOf(by))) };
    },
  };
}
