/**
 * Performs an erasure: records what will be erased, takes each item out of use, deletes the data keys, checks again,
 * redacts the log, cleans this gateway's files and signs the statement. `goes` lists the items to erase, and `remains` the data that must be retained.
 *
 * Every step is idempotent, so any gateway can resume an erasure in progress. Items are taken out of use before their
 * data key is deleted, so no message encounters a key that cannot be decrypted. A message in flight may still create a
 * password, hence the second check.
 */

import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { domainOf } from '#domain/formats/address/address.ts';
import type { Decider } from '#domain/kernel/decider.ts';
import { memoised } from '#domain/kernel/memoised.ts';
import { uploadLinkDecider, uploadLinkStream } from '#domain/partners/contact/upload-link.ts';
import { pdfPairDecider, pdfPairStream } from '#domain/partners/pdf/pdf-pair.ts';
import { phoneNumberStream, phoneRecordDecider } from '#domain/partners/sms/phone-record.ts';
import { webmailAccountDecider, webmailAccountStream } from '#domain/partners/webmail/webmail-account.ts';
import { certificateDecider, certificateStream } from '#domain/pki/certificates/certificate.ts';
import { externalRequestDecider, externalRequestStream } from '#domain/pki/certificates/external-request.ts';
import { keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import { partnerKeyDecider, partnerKeyStream } from '#domain/pki/keys/partner-key.ts';
import { keyAssignmentDecider, keyAssignmentStream } from '#domain/pki/partners/key-assignments.ts';
import { partnerDecider, partnerStream } from '#domain/pki/partners/partner.ts';
import { deputyDecider, deputyStream } from '#domain/users/deputy.ts';
import type { Identity } from '#domain/users/erasure/data-subject.ts';
import {
  countsOf,
  ERASED_KINDS,
  type Erasable,
  type ErasedKind,
  erasureDecider,
  erasureStream,
  mergeRemaining,
  type Remaining,
} from '#domain/users/erasure/erasure.ts';
import { replaceAddresses } from '#domain/users/erasure/mentions.ts';
import {
  addressDigest,
  ERASED_ADDRESS,
  isPseudonym,
  newPseudonym,
  type Pseudonym,
} from '#domain/users/erasure/pseudonym.ts';
import { statementOf } from '#domain/users/erasure/statement.ts';
import { peopleListDecider, peopleListStream } from '#domain/users/people-list.ts';
import { personDecider, personStream } from '#domain/users/person.ts';
import { recordWaitingDisclosures } from '#node/admin/audit/record-disclosure.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { awaitReadModels, perform } from '#node/admin/server/api/service-deps.ts';
import { closePdfMailbox, unusableKey } from '#node/partners/webmail-accounts/mailbox-record.ts';
import type { CertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { execute, metaForStep } from '#node/storage/ledger/execute.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { type FindDeps, findPersonalData } from './find-personal-data.ts';
import { identify } from './identify.ts';
import type { EraseLocally } from './local-erasure.ts';
import { applyRedaction, planRedaction } from './redact-log.ts';

const SETTLE_MS = 1000; // Only milliseconds pass between sealing a secret and recording it.
const ROUNDS_MAX = 5;

export interface EraseDeps extends FindDeps {
  readonly authority: Pick<CertificateAuthority, 'revoke'>;
  readonly eraseLocally: EraseLocally;
}

/** The erasures that this process is working on. */
const running = new WeakMap<ReadModels, Map<string, Promise<void>>>();

export const isErasing = (models: ReadModels): boolean => (running.get(models)?.size ?? 0) > 0;

/** `known` lists remaining data that only the caller knows about. If it is null, only an erasure in progress is resumed. */
export function executeErasure(
  deps: EraseDeps,
  address: string,
  known: readonly Remaining[] | null,
  by: Actor,
): Promise<void> {
  const all = memoised(running, deps.models, () => new Map<string, Promise<void>>());
  return memoised(all, address, () =>
    (isPseudonym(address)
      ? conclude(deps, address, [], by)
      : eraseInRounds(deps, address, known, by)
    ).finally(() => all.delete(address)),
  );
}

async function eraseInRounds(
  deps: EraseDeps,
  address: string,
  known: readonly Remaining[] | null,
  by: Actor,
): Promise<void> {
  for (let round = 0; round < ROUNDS_MAX; round++) {
    await awaitReadModels(deps);
    const mayBegin = round === 0 && known !== null;
    const last = deps.models.erasures.lastOf(address);
    // Another gateway has got to the end, so any data found now is newer.
    if (!mayBegin && !(last?.underWay && last.address === address)) return;
    const data = await findPersonalData(deps, address);
    const { goes } = data;
    const identity = await identify(deps, address, data);
    const roundActor = { ...by, requestId: `${by.requestId}|${round}`, atMs: deps.nowMs() };
    const found = { address, goes, remains: [...data.remains, ...(known ?? [])], at: roundActor.atMs };
    const begin = {
      type: 'BeginErasure',
      ...found,
      pseudonym: choosePseudonym(deps.models, identity),
    } as const;
    const recorded = await perform(deps, erasureDecider, erasureStream(address), begin, roundActor);
    if (!recorded?.pseudonym) return;
    if (round > 0 && countsOf(goes).length === 0) {
      const ports = { ...deps, node: deps.settings.node };
      for (const [password, sender] of (recorded.goes['pdf-password'] ?? []).map(splitId))
        await closePdfMailbox(ports, { sender, recipient: address }, Number(password));
      await recordWaitingDisclosures(deps);
      const redaction = await planRedaction(deps, identity, recorded.pseudonym, data);
      // Searching a large log takes long enough for a message to bring a new key or password.
      await awaitReadModels(deps);
      if (countsOf((await findPersonalData(deps, address)).goes).length > 0) continue;
      if (!(await applyRedaction(deps, redaction, roundActor))) continue;
      return conclude(deps, recorded.pseudonym.pseudonym, redaction.remains, roundActor);
    }
    // Take data keys from the recorded list: once an imported key is out of use, nothing else names its data key.
    const toErase = { ...goes, 'data-key': recorded.goes['data-key'] ?? [] };
    const step = steps(deps, address, recorded.goes);
    for (const kind of ERASED_KINDS)
      for (const id of toErase[kind] ?? []) await step[kind](id, metaForStep(roundActor, `${kind}|${id}`));
    await sleep(SETTLE_MS);
  }
  throw new AdminRefusal('conflict', 'erasure.mailKeepsArriving');
}

export function choosePseudonym({ erasures, people }: ReadModels, { address, aliases }: Identity): Pseudonym {
  const salt = erasures.all().find(({ erased }) => erased)?.erased?.salt ?? randomBytes(16).toString('hex');
  const ourDomain = people.domainOf(address) === null ? null : domainOf(address);
  return {
    pseudonym: newPseudonym(randomBytes(16).toString('hex'), ourDomain),
    salt,
    digests: [address, ...aliases].map((item) => addressDigest(salt, item)),
  };
}

/** The steps after the redaction, which need only the pseudonym. */
async function conclude(
  deps: EraseDeps,
  pseudonym: string,
  remains: readonly Remaining[],
  by: Actor,
): Promise<void> {
  await awaitReadModels(deps);
  const record = deps.models.erasures.lastOf(pseudonym);
  if (!record?.underWay) return;
  await deps.eraseLocally(pseudonym);
  await deps.ledger.purge();
  // No later erasure can redact the statement, so it must not name anybody else either.
  const anonymous = (text: string): string =>
    replaceAddresses(text, (address, written) => (isPseudonym(address) ? written : ERASED_ADDRESS));
  const { goes, remains: recorded } = record.underWay;
  const statement = statementOf(countsOf(goes), mergeRemaining(recorded, remains)).map(anonymous);
  const meta = { ...metaForStep(by, 'end'), reason: anonymous(record.reason), atMs: deps.nowMs() };
  await perform(deps, erasureDecider, erasureStream(pseudonym), { type: 'EndErasure', statement }, meta);
}

type Step = (id: string, by: Actor) => Promise<unknown>;

/** A refusal means that the item has changed in the meantime. The next round finds what is left of it. */
function steps(deps: EraseDeps, address: string, recorded: Erasable): Record<ErasedKind, Step> {
  const { ledger, models, keys } = deps;
  const at = deps.nowMs();
  const run = <C, E extends { readonly type: string }, S, R extends string>(
    decider: Decider<C, E, S, R>,
    stream: string,
    command: NoInfer<C>,
    by: Actor,
  ) => execute(ledger, decider, stream, command, by);
  const certificate: Step = (id, by) =>
    run(certificateDecider, certificateStream(id), { type: 'EraseCertificate', at }, by);
  return {
    seat: (_, by) => run(personDecider, personStream(address), { type: 'RemovePerson', at }, by),
    request: (_, by) =>
      run(externalRequestDecider, externalRequestStream(address), { type: 'EraseExternalRequest', at }, by),
    deputy: (absent, by) => run(deputyDecider, deputyStream(absent), { type: 'DismissDeputy', at }, by),
    'upload-link': (id, by) =>
      run(uploadLinkDecider, uploadLinkStream(id), { type: 'EraseUploadLink', at }, by),
    assignment(id, by) {
      const [key, target] = splitId(id);
      const command = { type: 'UnassignKey', target, key, at } as const;
      return run(keyAssignmentDecider, keyAssignmentStream(target), command, by);
    },
    async 'own-certificate'(id, by) {
      // External senders must stop encrypting to a key that no longer exists.
      if ((models.certificates.get(id)?.facts.notAfter ?? 0) > at)
        await deps.authority.revoke(id, 'cessationOfOperation', metaForStep(by, 'revoke'));
      await certificate(id, by);
    },
    certificate,
    'openpgp-key': (id, by) =>
      run(partnerKeyDecider, partnerKeyStream(id), { type: 'ErasePartnerKey', at }, by),
    'private-key': (id, by) => run(keyRecordDecider, keyStream(id), { type: 'EraseKey', at }, by),
    profile: (_, by) => run(partnerDecider, partnerStream(address), { type: 'ErasePartner', at }, by),
    'pdf-password': (id, by) =>
      run(pdfPairDecider, pdfPairStream(splitId(id)[1], address), { type: 'ErasePdfPasswords', at }, by),
    async mailbox(_, by) {
      const command = { type: 'EraseWebmailAccount', publicKey: unusableKey(), at } as const;
      for (const { suffix } of models.webmail.accountsOf(address))
        await run(
          webmailAccountDecider,
          webmailAccountStream(address, suffix),
          command,
          metaForStep(by, suffix),
        );
    },
    'phone-number': (_, by) =>
      run(phoneRecordDecider, phoneNumberStream(address), { type: 'RemovePhoneNumber', at }, by),
    async 'list-row'(list, by) {
      const { kind = null, size = 0, version = 0 } = models.directory.list(list)?.state ?? {};
      if (kind === null) return;
      const change = {
        list,
        kind,
        version,
        set: [],
        gone: [address],
        size: size - 1,
        losing: 1,
        confirmed: true,
      };
      await run(peopleListDecider, peopleListStream(list), { type: 'ImportPeopleList', ...change, at }, by);
    },
    'data-key': (subject) => keys.eraseDataKey({ subject, keyIds: recorded['private-key'] ?? [] }),
  };
}

/** Splits at the first space. */
const splitId = (id: string): [string, string] => [
  id.slice(0, id.indexOf(' ')),
  id.slice(id.indexOf(' ') + 1),
];
