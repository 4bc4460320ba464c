/**
 * Performs an erasure: records what will be erased, takes each item out of use, deletes the data keys, checks again,
 * redacts the log, cleans this gateway's files and signs the statement. In the recorded events, `goes` lists
 * the items to erase, and `remains` the data that must be retained.
 *
 * Every step is idempotent, so any gateway can resume an erasure in progress. Items are taken out of use before their
 * data key is deleted, so no message encounters a key that cannot be decrypted. A message in flight may still create a
 * password, hence the second check.
 */

import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { getDomain } from '#domain/formats/address/address.ts';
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
import { delegationDecider, delegationStream } from '#domain/users/delegation.ts';
import type { Identity } from '#domain/users/erasure/data-subject.ts';
import {
  countErasable,
  ERASED_KINDS,
  type Erasable,
  type ErasedKind,
  erasureDecider,
  erasureStream,
  mergeRemaining,
  type RemainingData,
} from '#domain/users/erasure/erasure.ts';
import { replaceAddresses } from '#domain/users/erasure/mentions.ts';
import {
  addressDigest,
  ERASED_ADDRESS,
  isPseudonym,
  newPseudonym,
  type Pseudonym,
} from '#domain/users/erasure/pseudonym.ts';
import { buildErasureStatement } from '#domain/users/erasure/statement.ts';
import { userDecider, userStream } from '#domain/users/user.ts';
import { userListDecider, userListStream } from '#domain/users/user-list.ts';
import { flushPendingDisclosures } from '#node/admin/audit/record-disclosure.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { awaitReadModels, perform } from '#node/admin/server/api/service-deps.ts';
import { closePdfMailbox, generateUnusableKey } from '#node/partners/webmail-accounts/mailbox-record.ts';
import type { CertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { execute, metaForStep } from '#node/storage/ledger/execute.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { findPersonalData, type PersonalDataDeps } from './find-personal-data.ts';
import { identifySubject } from './identify.ts';
import type { EraseLocally } from './local-erasure.ts';
import { applyRedaction, planRedaction } from './redact-log.ts';

const ROUND_DELAY_MS = 1000; // Only milliseconds pass between sealing a secret and recording it.
const ROUNDS_MAX = 5;

export interface EraseDeps extends PersonalDataDeps {
  readonly ca: Pick<CertificateAuthority, 'revoke'>;
  readonly eraseLocally: EraseLocally;
}

/** The erasures that this process is working on. */
const erasuresInProgress = new WeakMap<ReadModels, Map<string, Promise<void>>>();

export const isErasing = (models: ReadModels): boolean => (erasuresInProgress.get(models)?.size ?? 0) > 0;

/** `extraRetained` lists remaining data that only the caller knows about. If it is null, only an erasure in progress is resumed. */
export function executeErasure(
  deps: EraseDeps,
  address: string,
  extraRetained: readonly RemainingData[] | null,
  actor: Actor,
): Promise<void> {
  const inProgress = memoised(erasuresInProgress, deps.models, () => new Map<string, Promise<void>>());
  return memoised(inProgress, address, () =>
    (isPseudonym(address)
      ? finishErasure(deps, address, [], actor)
      : eraseInRounds(deps, address, extraRetained, actor)
    ).finally(() => inProgress.delete(address)),
  );
}

async function eraseInRounds(
  deps: EraseDeps,
  address: string,
  extraRetained: readonly RemainingData[] | null,
  actor: Actor,
): Promise<void> {
  for (let round = 0; round < ROUNDS_MAX; round++) {
    await awaitReadModels(deps);
    const mayBegin = round === 0 && extraRetained !== null;
    const last = deps.models.erasures.findLatest(address);
    // Another gateway has finished the erasure, so any data found now is newer.
    if (!mayBegin && !(last?.inProgress && last.address === address)) return;
    const data = await findPersonalData(deps, address);
    const { erasable } = data;
    const identity = await identifySubject(deps, address, data);
    const roundActor = { ...actor, requestId: `${actor.requestId}|${round}`, atMs: deps.nowMs() };
    const findings = {
      address,
      goes: erasable,
      remains: [...data.remains, ...(extraRetained ?? [])],
      at: roundActor.atMs,
    };
    const begin = {
      type: 'BeginErasure',
      ...findings,
      pseudonym: choosePseudonym(deps.models, identity),
    } as const;
    const recorded = await perform(deps, erasureDecider, erasureStream(address), begin, roundActor);
    if (!recorded?.pseudonym) return;
    if (round > 0 && countErasable(erasable).length === 0) {
      const ports = { ...deps, node: deps.settings.node };
      for (const [password, sender] of (recorded.goes['pdf-password'] ?? []).map(splitId))
        await closePdfMailbox(ports, { sender, recipient: address }, Number(password));
      await flushPendingDisclosures(deps);
      const redaction = await planRedaction(deps, identity, recorded.pseudonym, data);
      // Searching a large log takes long enough for a message to bring a new key or password.
      await awaitReadModels(deps);
      if (countErasable((await findPersonalData(deps, address)).erasable).length > 0) continue;
      if (!(await applyRedaction(deps, redaction, roundActor))) continue;
      return finishErasure(deps, recorded.pseudonym.pseudonym, redaction.remains, roundActor);
    }
    // Take data keys from the recorded list: once an imported key is out of use, nothing else names its data key.
    const toErase = { ...erasable, 'data-key': recorded.goes['data-key'] ?? [] };
    const stepsByKind = createSteps(deps, address, recorded.goes);
    for (const kind of ERASED_KINDS)
      for (const id of toErase[kind] ?? [])
        await stepsByKind[kind](id, metaForStep(roundActor, `${kind}|${id}`));
    await sleep(ROUND_DELAY_MS);
  }
  throw new AdminRefusal('conflict', 'erasure.mailKeepsArriving');
}

export function choosePseudonym({ erasures, users }: ReadModels, { address, aliases }: Identity): Pseudonym {
  const salt = erasures.all().find(({ erased }) => erased)?.erased?.salt ?? randomBytes(16).toString('hex');
  const internalDomain = users.findDomain(address) === null ? null : getDomain(address);
  return {
    pseudonym: newPseudonym(randomBytes(16).toString('hex'), internalDomain),
    salt,
    digests: [address, ...aliases].map((name) => addressDigest(salt, name)),
  };
}

/** The steps after the redaction, which need only the pseudonym. */
async function finishErasure(
  deps: EraseDeps,
  pseudonym: string,
  remains: readonly RemainingData[],
  actor: Actor,
): Promise<void> {
  await awaitReadModels(deps);
  const record = deps.models.erasures.findLatest(pseudonym);
  if (!record?.inProgress) return;
  await deps.eraseLocally(pseudonym);
  await deps.ledger.purge();
  // No later erasure can redact the statement, so it must not name anybody else either.
  const anonymise = (text: string): string =>
    replaceAddresses(text, (address, written) => (isPseudonym(address) ? written : ERASED_ADDRESS));
  const { goes: erasable, remains: recorded } = record.inProgress;
  const statement = buildErasureStatement(countErasable(erasable), mergeRemaining(recorded, remains)).map(
    anonymise,
  );
  const meta = { ...metaForStep(actor, 'end'), reason: anonymise(record.reason), atMs: deps.nowMs() };
  await perform(deps, erasureDecider, erasureStream(pseudonym), { type: 'EndErasure', statement }, meta);
}

type Step = (id: string, actor: Actor) => Promise<unknown>;

/** A refusal means that the item has changed in the meantime. The next round finds what is left of it. */
function createSteps(deps: EraseDeps, address: string, recorded: Erasable): Record<ErasedKind, Step> {
  const { ledger, models, keys } = deps;
  const at = deps.nowMs();
  const run = <C, E extends { readonly type: string }, S, R extends string>(
    decider: Decider<C, E, S, R>,
    stream: string,
    command: NoInfer<C>,
    actor: Actor,
  ) => execute(ledger, decider, stream, command, actor);
  const eraseCertificate: Step = (id, actor) =>
    run(certificateDecider, certificateStream(id), { type: 'EraseCertificate', at }, actor);
  return {
    seat: (_, actor) => run(userDecider, userStream(address), { type: 'RemoveUser', at }, actor),
    request: (_, actor) =>
      run(
        externalRequestDecider,
        externalRequestStream(address),
        { type: 'EraseExternalRequest', at },
        actor,
      ),
    deputy: (absentUser, actor) =>
      run(delegationDecider, delegationStream(absentUser), { type: 'RemoveDelegate', at }, actor),
    'upload-link': (id, actor) =>
      run(uploadLinkDecider, uploadLinkStream(id), { type: 'EraseUploadLink', at }, actor),
    assignment(id, actor) {
      const [key, target] = splitId(id);
      const command = { type: 'UnassignKey', target, key, at } as const;
      return run(keyAssignmentDecider, keyAssignmentStream(target), command, actor);
    },
    async 'own-certificate'(id, actor) {
      // External senders must stop encrypting to a key that no longer exists.
      if ((models.certificates.get(id)?.facts.notAfter ?? 0) > at)
        await deps.ca.revoke(id, 'cessationOfOperation', metaForStep(actor, 'revoke'));
      await eraseCertificate(id, actor);
    },
    certificate: eraseCertificate,
    'openpgp-key': (id, actor) =>
      run(partnerKeyDecider, partnerKeyStream(id), { type: 'ErasePartnerKey', at }, actor),
    'private-key': (id, actor) => run(keyRecordDecider, keyStream(id), { type: 'EraseKey', at }, actor),
    profile: (_, actor) => run(partnerDecider, partnerStream(address), { type: 'ErasePartner', at }, actor),
    'pdf-password': (id, actor) =>
      run(pdfPairDecider, pdfPairStream(splitId(id)[1], address), { type: 'ErasePdfPasswords', at }, actor),
    async mailbox(_, actor) {
      const command = { type: 'EraseWebmailAccount', publicKey: generateUnusableKey(), at } as const;
      for (const { suffix } of models.webmail.listAccounts(address))
        await run(
          webmailAccountDecider,
          webmailAccountStream(address, suffix),
          command,
          metaForStep(actor, suffix),
        );
    },
    'phone-number': (_, actor) =>
      run(phoneRecordDecider, phoneNumberStream(address), { type: 'RemovePhoneNumber', at }, actor),
    async 'list-row'(list, actor) {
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
      await run(userListDecider, userListStream(list), { type: 'ImportUserList', ...change, at }, actor);
    },
    'data-key': (subject) => keys.eraseDataKey({ subject, keyIds: recorded['private-key'] ?? [] }),
  };
}

/** Splits at the first space. */
const splitId = (id: string): [string, string] => [
  id.slice(0, id.indexOf(' ')),
  id.slice(id.indexOf(' ') + 1),
];
