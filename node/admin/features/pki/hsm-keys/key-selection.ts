/** Selects the keys that an HSM import or an erasure applies to, and describes each as a result row. */
import type { Message } from '#domain/kernel/text/message.ts';
import { ROOT_CA_ID } from '#domain/pki/certificates/certificate-authority.ts';
import { isImported, type KeyDetails, type KeyUsage } from '#domain/pki/keys/key-record.ts';
import { HSM_KEY_KINDS, hsmKeyKind } from '#domain/pki/keys/key-storage-policy.ts';
import type { Note } from '#node/admin/features/pki/certificates/import-notes.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { type OwnKey, ownerName } from '#projections/own-keys.ts';

export interface HsmImportRow {
  readonly keyId: string;
  /** An email address or a CA's ID. */
  readonly owner: string;
  readonly technology: 'smime' | 'openpgp';
  readonly usage: KeyUsage;
  /** Why the key is skipped or has failed. Null if it can be processed, or has been. */
  readonly problem: string | null;
  /** The problem as a message code. */
  readonly problemCode?: Message;
  /** The key is left out by design, which is not a failure. `problem` says why. */
  readonly isExempt?: true;
}

export type Models = Pick<ServiceDeps['models'], 'ownKeys' | 'cas'>;

const GROUPS: readonly string[] = [...HSM_KEY_KINDS, 'imported', 'all'];

export function toRow({ facts }: OwnKey, problem: Note | null): HsmImportRow {
  const { keyId, technology, usage } = facts;
  return {
    keyId,
    owner: ownerName(facts),
    technology,
    usage,
    problem: problem?.note ?? null,
    ...(problem?.noteCode && { problemCode: problem.noteCode }),
  };
}

export const isNamed = (facts: KeyDetails, term: string): boolean =>
  [facts.keyId, ownerName(facts), facts.fingerprint && `openpgp/${facts.fingerprint}`].includes(term);

function isInGroup(facts: KeyDetails, term: string): boolean {
  if (term === 'imported') return isImported(facts);
  return term === 'all' || term === (facts.technology === 'openpgp' ? 'openpgp' : hsmKeyKind(facts));
}

/** Identifies a key across its records; a key with several addresses has one record for each. */
export const keyIdentity = ({ facts }: OwnKey): string => facts.fingerprint ?? facts.publicKey;

/** Each term is a kind of key, `imported`, `all`, an owner or a key's ID. Returns all the records of the matching keys. */
export function selectKeys({ ownKeys }: Models, rawTerms: readonly string[]): OwnKey[] {
  const terms = rawTerms.map((term) => term.toLowerCase());
  const allKeys = [...ownKeys.all()];
  const unknown = terms.find(
    (term) => !GROUPS.includes(term) && !allKeys.some(({ facts }) => isNamed(facts, term)),
  );
  if (unknown !== undefined)
    throw new AdminRefusal('unknown', 'hsm.unknownSelection', { value: unknown, groups: GROUPS });
  const matching = allKeys.filter(({ facts }) =>
    terms.some((term) => isNamed(facts, term) || isInGroup(facts, term)),
  );
  const identities = new Set(matching.map(keyIdentity));
  return allKeys.filter((key) => identities.has(keyIdentity(key)));
}

export const isRoot = ({ owner }: KeyDetails): boolean =>
  owner.kind === 'authority' && owner.id === ROOT_CA_ID;

/** Taking the root key offline deletes its data key, which also sealed the keys of the roots that it replaced. */
export const isOffline = ({ cas }: Models, key: KeyDetails): boolean =>
  isRoot(key) &&
  [...cas.listActive()].some(({ facts, isKeyOffline }) => facts.authorityId === ROOT_CA_ID && isKeyOffline);

export function requireKey({ ownKeys }: Models, keyId: string): OwnKey {
  const key = ownKeys.get(keyId);
  if (!key) throw new AdminRefusal('unknown', 'hsm.noKey', { id: keyId });
  return key;
}
