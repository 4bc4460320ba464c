/**
 * Authorities below our root: made with it at the first start, or later for a root that has issued by itself.
 *
 * One for people's certificates and one for those of the gateway's own servers, since the baseline rules allow no authority
 * for both (S/MIME BR §7.1.2.2 g). With both of them nothing needs the root's private key from day to day.
 */

import type { Draft } from '#consensus/event-log.ts';
import {
  type AuthorityPurpose,
  authorityStream,
  ROOT_AUTHORITY_ID,
} from '#domain/pki/certificates/authority.ts';
import {
  ISSUING_STREAM,
  type IssuingAuthorities,
  nextAuthorityNumber,
} from '#domain/pki/certificates/issuing.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { attributeValues } from '#node/formats/crypto/x509/distinguished-name.ts';
import type { AuthorityName } from '#node/formats/crypto/x509/issue-authority.ts';
import { appendSurely, type CommandMeta, errorCode, stepOf } from '#node/storage/ledger/execute.ts';
import { readsFormat } from '#node/storage/ledger/log/own-format.ts';
import type { CaPorts, CaSettings } from './ca-ports.ts';
import { type MadeAuthority, makeRoot, makeSubordinate, type Parent } from './make-authority.ts';
import { authoritySigner, type OwnAuthority, readAuthority, readIssuing } from './own-authority.ts';

const COMMON_NAME_CHARACTERS_MAX = 64; // ub-common-name, RFC 5280 appendix A.1
const HIERARCHY_FORMAT = 3; // Of the log (domain/kernel/log-format.ts): before it there was only a root.

const WORDS: Readonly<Record<AuthorityPurpose, string>> = { people: 'Issuing', servers: 'Servers' };

/** The root with what issues below it, unless there is one; of two gateways that try at once, the first one's counts. */
export async function ensureAuthority(
  ports: CaPorts,
  settings: CaSettings,
  meta: CommandMeta,
): Promise<OwnAuthority> {
  const found = await readAuthority(ports);
  if (found) return found;
  const root = await makeRoot(ports, settings, meta);
  const { state } = await readIssuing(ports);
  const below = readsFormat() < HIERARCHY_FORMAT ? [] : (['people', 'servers'] as const);
  const all = [
    root,
    ...(await Promise.all(below.map((p) => subordinate(ports, settings, root, p, state, meta)))),
  ];
  try {
    await record(ports, all, { stream: authorityStream(ROOT_AUTHORITY_ID), version: 0 });
  } catch (error) {
    if (errorCode(error) !== 'version-conflict') throw error; // Another gateway was first.
  }
  const made = await readAuthority(ports);
  if (!made) throw new Error('the authority that was just recorded is not in its stream');
  return made;
}

/**
 * A new authority below the root, which issues from now on; the one before it goes on with its list. Rejects with LogError
 * `version-conflict` when another gateway makes one at the same time: nothing of this one is recorded then.
 */
export async function createIssuing(
  ports: CaPorts,
  settings: CaSettings,
  purpose: AuthorityPurpose,
  meta: CommandMeta,
): Promise<readonly string[]> {
  const root = await ensureAuthority(ports, settings, stepOf(meta, 'root'));
  const { state, version } = await readIssuing(ports);
  const parent = { ...root, sign: authoritySigner(ports, root) };
  // The other one comes along the first time, so that the root has nothing left to do.
  const missing = (['people', 'servers'] as const).filter(
    (one) => one === purpose || state[one] === ROOT_AUTHORITY_ID,
  );
  const made = await Promise.all(missing.map((p) => subordinate(ports, settings, parent, p, state, meta)));
  await record(ports, made, { stream: ISSUING_STREAM, version });
  return made.map(({ facts }) => facts.authorityId);
}

async function record(
  ports: CaPorts,
  made: readonly MadeAuthority[],
  expect: { stream: string; version: number },
): Promise<void> {
  const drafts: Draft[] = [];
  for (const one of made) drafts.push(...one.drafts(drafts.length));
  await appendSurely(ports.ledger, drafts, expect);
}

export function subordinate(
  ports: CaPorts,
  settings: CaSettings,
  parent: Parent,
  purpose: AuthorityPurpose,
  issuing: IssuingAuthorities,
  meta: CommandMeta,
): Promise<MadeAuthority> {
  const number = nextAuthorityNumber(issuing, purpose);
  const order = {
    authorityId: `${purpose}-${number}`,
    purpose,
    algorithm: purpose === 'people' ? settings.issuingKey : settings.serversKey,
    name: nameBelow(parent.certificate, `${WORDS[purpose]} ${number}`),
  };
  return makeSubordinate(ports, parent, order, meta);
}

/** As its root is called, with its own words at the end: names must differ (S/MIME BR §7.1.4.3.1 a). */
export function nameBelow({ subject }: X509Certificate, words: string): AuthorityName {
  const value = (type: string): string => attributeValues(subject, type)[0] ?? '';
  const room = COMMON_NAME_CHARACTERS_MAX - words.length - 1;
  return {
    commonName: `${[...value(OID.commonName)].slice(0, room).join('').trim()} ${words}`,
    organization: value(OID.organizationName),
    country: value(OID.countryName),
  };
}
