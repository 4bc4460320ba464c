/** The root's private key in a safe, for the management. */

import { withApproval } from '#node/admin/features/access/approvals/require-approval.ts';
import type { ExportedFile } from '#node/admin/features/pki/certificates/certificates-types.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { awaitReadModels, metaOf, toRefusal } from '#node/admin/server/api/service-deps.ts';
import type { RootKeyRefusal, RootKeyResult } from '#node/pki/ca/root-key.ts';
import type { AuthoritiesDeps } from './authorities-deps.ts';
import type { KeyFileRequest } from './authorities-types.ts';

const WORDS: Readonly<Record<RootKeyRefusal, string>> = {
  unknown: 'There is no root yet.',
  'key-is-away': 'Its key is not here any more: it lies in your safe.',
  'key-is-here': 'Its key is here: nothing has to be brought back.',
  'another-key': 'This file does not hold the private key of the root.',
};

export function rootKeyMethods(deps: AuthoritiesDeps) {
  const { rootKey } = deps.authority;

  async function done<T>(running: Promise<RootKeyResult<T>>): Promise<T> {
    const result = await running.catch((error: Error) => {
      throw toRefusal(error);
    });
    if (result.kind === 'refused') throw new AdminRefusal('not-allowed', WORDS[result.refusal]);
    await awaitReadModels(deps);
    return result.value;
  }

  const isAway = (): boolean => [...deps.models.authorities.authorities()].some(({ keyIsAway }) => keyIsAway);

  return {
    /** The root's private key as a PKCS#12 file; it stays here. Two persons may have to agree. */
    async saveKey({ password }: { password: string }, by: Actor): Promise<ExportedFile> {
      if (isAway()) throw new AdminRefusal('not-allowed', WORDS['key-is-away']);
      const action = { act: 'take-root-key', about: {} } as const;
      return withApproval(deps, action, by, async () => {
        const bytes = await done(rootKey.save(password, metaOf(by)));
        return { fileName: 'root-key.p12', mediaType: 'application/x-pkcs12', bytes };
      });
    },
    /** Destroys the root's private key on all gateways. The file has to hold it. */
    async removeKey(file: KeyFileRequest, by: Actor) {
      await done(rootKey.remove(file, metaOf(by)));
    },
    /** The key is in the memory of this gateway until the time that is given. */
    async lendKey(file: KeyFileRequest, by: Actor): Promise<{ readonly untilMs: number }> {
      return { untilMs: await done(rootKey.lend(file, metaOf(by))) };
    },
  };
}
