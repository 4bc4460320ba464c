/**
 * Carries an erasure out: records what goes, takes each thing out of use, deletes the data keys, looks again, signs the statement.
 *
 * Each step may be done twice, so whoever finds an erasure under way goes on with it. Things are out of use before their data key
 * goes: no mail meets a key that does not open. A mail that is on its way may still make a password, hence the second look.
 */
import { setTimeout as wait } from 'node:timers/promises';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import type { Decider } from '#domain/kernel/decider.ts';
import { pdfPairDecider, pdfPairStream } from '#domain/partners/pdf/pdf-pair.ts';
import { webmailAccountDecider, webmailAccountStream } from '#domain/partners/webmail/webmail-account.ts';
import { certificateDecider, certificateStream } from '#domain/pki/certificates/certificate.ts';
import { externalRequestDecider, externalRequestStream } from '#domain/pki/certificates/external-request.ts';
import { keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import { partnerKeyDecider, partnerKeyStream } from '#domain/pki/keys/partner-key.ts';
import { reachDecider, reachStream } from '#domain/pki/partners/key-assignments.ts';
import { partnerDecider, partnerStream } from '#domain/pki/partners/partner.ts';
import { deputyDecider, deputyStream } from '#domain/users/deputy.ts';
import {
  countsOf,
  ERASED_KINDS,
  type Erasable,
  type ErasedKind,
  erasureDecider,
  erasureStream,
  type Remaining,
} from '#domain/users/erasure/erasure.ts';
import { statementOf } from '#domain/users/erasure/statement.ts';
import { peopleListDecider, peopleListStream } from '#domain/users/people-list.ts';
import { personDecider, personStream } from '#domain/users/person.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { awaitReadModels, perform } from '#node/admin/server/api/service-deps.ts';
import { queueMailboxRecord } from '#node/partners/webmail-accounts/mailbox-record.ts';
import type { CertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { newBoxKey } from '#node/storage/spool/sealed-box.ts';
import { type FindDeps, findPersonalData } from './find-personal-data.ts';

const SETTLE_MS = 1000; // Between sealing a secret and recording it lie milliseconds.
const ROUNDS_MAX = 5;

export interface EraseDeps extends FindDeps {
  readonly authority: Pick<CertificateAuthority, 'revoke'>;
}

/** `known`: what remains, as far as only the caller knows it; null: only one that is under way is finished. */
export async function executeErasure(
  deps: EraseDeps,
  address: string,
  known: readonly Remaining[] | null,
  by: Actor,
): Promise<void> {
  const stream = erasureStream(address);
  for (let round = 0; round < ROUNDS_MAX; round++) {
    await awaitReadModels(deps);
    const mayBegin = round === 0 && known !== null;
    // Another gateway has finished it: what is there now came afterwards.
    if (!mayBegin && !deps.models.erasures.lastOf(address)?.underWay) return;
    const { goes, remains } = await findPersonalData(deps, address);
    const now = { ...by, requestId: `${by.requestId}|${round}`, atMs: deps.nowMs() };
    const found = { address, goes, remains: [...remains, ...(known ?? [])], at: now.atMs };
    const all = await perform(deps, erasureDecider, stream, { type: 'BeginErasure', ...found }, now);
    if (all === null) return;
    if (round > 0 && countsOf(goes).length === 0) {
      await closePdfMailboxes(deps, address, all.goes);
      const statement = statementOf(countsOf(all.goes), all.remains);
      await perform(deps, erasureDecider, stream, { type: 'EndErasure', statement, at: now.atMs }, now);
      return;
    }
    // Nothing names the data key of an imported key any more once that is out of use: the list of the log does.
    const due = { ...goes, 'data-key': all.goes['data-key'] ?? [] };
    const step = steps(deps, address, all.goes);
    for (const kind of ERASED_KINDS)
      for (const id of due[kind] ?? [])
        await step[kind](id, { ...now, requestId: `${now.requestId}|${kind}|${id}` });
    await wait(SETTLE_MS);
  }
  throw new AdminRefusal(
    'conflict',
    'New mail keeps creating keys or passwords for this address. The erasure resumes automatically when that stops.',
  );
}

type Step = (id: string, by: Actor) => Promise<unknown>;

/** A refusal means that the thing has changed meanwhile: the next look finds what is left of it. */
function steps(deps: EraseDeps, address: string, all: Erasable): Record<ErasedKind, Step> {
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
    assignment(id, by) {
      const [key, target] = halves(id);
      return run(reachDecider, reachStream(target), { type: 'UnassignKey', target, key, at }, by);
    },
    async 'own-certificate'(id, by) {
      // Partners must stop encrypting to a key that nobody has.
      if ((models.certificates.get(id)?.facts.notAfter ?? 0) > at)
        await deps.authority.revoke(id, 'cessationOfOperation', {
          ...by,
          requestId: `${by.requestId}|revoke`,
        });
      await certificate(id, by);
    },
    certificate,
    'openpgp-key': (id, by) =>
      run(partnerKeyDecider, partnerKeyStream(id), { type: 'ErasePartnerKey', at }, by),
    'private-key': (id, by) => run(keyRecordDecider, keyStream(id), { type: 'EraseKey', at }, by),
    profile: (_, by) => run(partnerDecider, partnerStream(address), { type: 'ErasePartner', at }, by),
    'pdf-password': (id, by) =>
      run(pdfPairDecider, pdfPairStream(halves(id)[1], address), { type: 'ErasePdfPasswords', at }, by),
    mailbox: (_, by) =>
      run(
        webmailAccountDecider,
        webmailAccountStream(address),
        { type: 'EraseWebmailAccount', publicKey: deadKey(), at },
        by,
      ),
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
    'data-key': (subject) => keys.eraseDataKey({ subject, keyIds: all['private-key'] ?? [] }),
  };
}

/** What stands before the first space, and the rest. */
const halves = (id: string): [string, string] => [
  id.slice(0, id.indexOf(' ')),
  id.slice(id.indexOf(' ') + 1),
];

/** A public key whose private key nobody has. */
function deadKey(): string {
  const { privateKey, publicKey } = newBoxKey();
  privateKey.fill(0);
  return toBase64Url(publicKey);
}

/** Letters that went out as PDF may lie on the webmail servers, too, where their password would still open them. */
async function closePdfMailboxes(deps: EraseDeps, address: string, goes: Erasable): Promise<void> {
  const servers = deps.models.webmail.servers().map(({ name }) => name);
  if (servers.length === 0) return;
  for (const [version, sender] of (goes['pdf-password'] ?? []).map(halves)) {
    const mailbox = await deps.keys.pdfMailboxName({
      stream: pdfPairStream(sender, address),
      version: Number(version),
    });
    const closed = { series: 2, changes: 2, lock: null, isClosed: true, ofPdf: true } as const;
    const record = { v: 1, mailbox, publicKey: deadKey(), language: 'en', ...closed } as const;
    const sending = { servers, node: deps.settings.node, nowMs: deps.nowMs() };
    await queueMailboxRecord(deps.layout, { address }, record, sending);
  }
}
