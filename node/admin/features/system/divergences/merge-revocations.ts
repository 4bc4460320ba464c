/**
 * Repeats the revocations among the diverged events, and whatever else took trust or access away for good. Nothing that
 * grants either is repeated.
 */
import { apiTokenDecider } from '#domain/admin/api-tokens/api-token.ts';
import { operatorDecider } from '#domain/admin/operators/operator.ts';
import { parseCanonicalJson } from '#domain/kernel/canonical-json.ts';
import { type Decider, foldStream } from '#domain/kernel/decider.ts';
import { type DeviceCertificate, deviceDecider } from '#domain/mail/devices/device.ts';
import { dkimDecider } from '#domain/mail/dkim/dkim-keys.ts';
import { uploadLinkDecider } from '#domain/partners/contact/upload-link.ts';
import { PDF_PASSWORD_EVENT } from '#domain/partners/pdf/pdf-pair.ts';
import { ACCOUNT_OPENED, webmailAccountDecider } from '#domain/partners/webmail/webmail-account.ts';
import {
  certificateDecider,
  certificateStream,
  type RevocationReason,
} from '#domain/pki/certificates/certificate.ts';
import { ROOT_CA_ID } from '#domain/pki/certificates/certificate-authority.ts';
import { publicRootsDecider } from '#domain/pki/certificates/public-roots.ts';
import { anchorStream, trustAnchorDecider } from '#domain/pki/certificates/trust-anchor.ts';
import { hasSuccessor, type KeyRevocationReason, keyStream } from '#domain/pki/keys/key-record.ts';
import { partnerKeyDecider } from '#domain/pki/keys/partner-key.ts';
import { isPseudonym } from '#domain/users/erasure/pseudonym.ts';
import { userDecider, userStream } from '#domain/users/user.ts';
import { countOtherAdministrators } from '#node/admin/features/access/operators/operators-service.ts';
import { revokeOpenPgp } from '#node/admin/features/pki/certificates/revoke-openpgp.ts';
import { awaitReadModels } from '#node/admin/server/api/service-deps.ts';
import type { Change } from '#node/mail/offline/merge-rule.ts';
import { readCa, readIssuingCas } from '#node/pki/ca/own-ca.ts';
import type { DivergedEvent } from '#node/storage/ledger/diverged-events.ts';
import { execute, loadState } from '#node/storage/ledger/execute.ts';
import type { MergeContext, MergeItem } from './merge-context.ts';
import { createPdfRule } from './merge-passwords.ts';

/** The payload fields of the events below. Each event has only its own. */
interface Fields {
  readonly name: string;
  readonly sha256: string;
  readonly enabled: boolean;
  readonly certificate: DeviceCertificate;
  readonly by: 'operator' | 'partner' | 'gateway';
  readonly reason: RevocationReason;
}

type Step = Pick<MergeItem, 'state' | 'apply'>;

interface Revocation {
  /** Null if the current log has nothing to revoke. */
  plan(context: MergeContext, source: DivergedEvent): Promise<Step | null>;
  /** The later events of its stream that reverse it. */
  readonly undoneBy?: readonly string[];
  /** The field that names its subject, in a stream that has several. */
  readonly subject?: keyof Fields;
}

const readFields = ({ payload }: DivergedEvent): Fields => parseCanonicalJson(payload) as Fields;

/** `toCommand` returns null for an event that is not repeated. */
function repeat<Command, Event extends { readonly type: string }, State>(
  decider: Decider<Command, Event, State, string>,
  toCommand: (at: number, source: DivergedEvent, context: MergeContext) => NoInfer<Command> | null,
): Revocation['plan'] {
  return async (context, source) => {
    const { ledger, nowMs } = context.deps;
    const command = toCommand(nowMs(), source, context);
    if (command === null) return null;
    const apply = async (): Promise<void> => {
      await execute(ledger, decider, source.stream, command, context.createMeta(source));
    };
    if (await context.isRecorded(source)) return { state: 'merged', apply };
    const decision = decider.decide(command, await loadState(ledger, decider, source.stream));
    if (decision.kind === 'accepted') return decision.events.length > 0 ? { state: 'pending', apply } : null;
    return decision.refusal === 'last-administrator' ? { state: 'conflict', apply } : null;
  };
}

const REVOCATIONS: Readonly<Record<string, Revocation>> = {
  CertificateRevoked: { plan: planCertificateRevocation },
  KeyRevoked: { plan: planKeyRevocation },
  PdfPasswordVoided: { plan: planVoiding, undoneBy: [PDF_PASSWORD_EVENT] },
  CertificateDistrusted: {
    plan: repeat(certificateDecider, (at) => ({ type: 'DistrustCertificate' as const, at })),
    undoneBy: ['CertificateTrusted'],
  },
  EncryptToBothChosen: {
    plan: repeat(certificateDecider, (at, source) =>
      readFields(source).enabled ? null : { type: 'ChooseEncryptToBoth' as const, enabled: false, at },
    ),
    undoneBy: ['EncryptToBothChosen'],
  },
  PartnerKeyRevoked: { plan: repeat(partnerKeyDecider, (at) => ({ type: 'RevokePartnerKey' as const, at })) },
  PartnerKeyDistrusted: {
    plan: repeat(partnerKeyDecider, (at) => ({ type: 'DistrustPartnerKey' as const, at })),
    undoneBy: ['PartnerKeyTrusted'],
  },
  TrustAnchorRemoved: {
    plan: repeat(trustAnchorDecider, (at) => ({ type: 'RemoveTrustAnchor' as const, at })),
    undoneBy: ['TrustAnchorAdded'],
  },
  PublicRootDistrusted: {
    plan: repeat(publicRootsDecider, (at, source) => ({
      type: 'DistrustPublicRoot' as const,
      sha256: readFields(source).sha256,
      at,
    })),
    undoneBy: ['PublicRootTrusted'],
    subject: 'sha256',
  },
  DeviceCertificateDistrusted: {
    plan: repeat(deviceDecider, (at, source) => ({
      type: 'DistrustDeviceCertificate' as const,
      certificate: readFields(source).certificate,
      at,
    })),
    undoneBy: ['DeviceCertificateTrusted'],
    subject: 'certificate',
  },
  DkimKeysRevoked: {
    plan: repeat(dkimDecider, (at, source, { streams }) => {
      const { name } = readFields(source);
      // Keys created in the diverged history can have the same name as other keys in the current log.
      const isDiverged = streams
        .get(source.stream)
        ?.some((event) => event.kind === 'DkimKeysMade' && readFields(event).name === name);
      return isDiverged ? null : { type: 'RevokeDkimKeys' as const, name, at };
    }),
  },
  ApiTokenRevoked: { plan: repeat(apiTokenDecider, (at) => ({ type: 'RevokeApiToken' as const, at })) },
  UploadLinkRevoked: { plan: repeat(uploadLinkDecider, (at) => ({ type: 'RevokeUploadLink' as const, at })) },
  OperatorDisabled: {
    plan: repeat(operatorDecider, (at, { stream }, { deps }) => ({
      type: 'DisableOperator' as const,
      otherAdministrators: countOtherAdministrators(deps.models, stream.slice(stream.indexOf('/') + 1)),
      at,
    })),
    undoneBy: ['OperatorEnabled'],
  },
  PersonRemoved: {
    // An erased user's stream has a pseudonym, which matches nobody in the current log.
    plan: repeat(userDecider, (at, { stream }) => ({
      type: 'RemoveUser' as const,
      withoutSeat: !isPseudonym(stream.slice(userStream('').length)),
      at,
    })),
    undoneBy: ['PersonEnrolled'],
  },
  WebmailAccountClosed: {
    plan: repeat(webmailAccountDecider, (at, source) => {
      const { by } = readFields(source);
      // An invitation that expired in the diverged history may have been accepted in the current log.
      return by === 'gateway' || source.isErased ? null : { type: 'CloseWebmailAccount' as const, by, at };
    }),
    undoneBy: ['WebmailAccountReopened', ACCOUNT_OPENED],
  },
};

/** `others` are the items that are merged first. The revocations of their keys and certificates are planned after that. */
export async function planRevocations(
  context: MergeContext,
  others: readonly MergeItem[],
): Promise<MergeItem[]> {
  const taken = new Set(others.flatMap(({ sources, state }) => (state === 'conflict' ? [] : sources)));
  const pendingStreams = new Set(
    others.flatMap(({ sources, state }) => (state === 'pending' ? sources.map(({ stream }) => stream) : [])),
  );
  const caStreams = await listActiveCaStreams(context);
  const items: MergeItem[] = [];
  for (const [stream, events] of context.streams) {
    for (const [index, source] of events.entries()) {
      const revocation = Object.hasOwn(REVOCATIONS, source.kind) ? REVOCATIONS[source.kind] : undefined;
      if (!revocation || taken.has(source) || isUndone(revocation, source, events.slice(index + 1))) continue;
      if (source.isErased && revocation.subject) continue;
      const step: Step | null = pendingStreams.has(stream)
        ? { state: 'pending', apply: async () => (await revocation.plan(context, source))?.apply() }
        : ((await revocation.plan(context, source)) ?? (await planUnknownKey(context, events[0]!, source)));
      if (!step) continue;
      // The diverged side had a successor for this CA, but a merged CA never issues.
      const state = step.state === 'pending' && caStreams.has(stream) ? 'conflict' : step.state;
      items.push({ kind: 'revocation', sources: [source], apply: step.apply, state });
    }
  }
  return items;
}

/** The streams in which an event can revoke or distrust the root, or a CA that currently issues. */
async function listActiveCaStreams({ deps }: MergeContext): Promise<Set<string>> {
  const { people, servers } = (await readIssuingCas(deps)).state;
  const cas = await Promise.all([ROOT_CA_ID, people, servers].map((id) => readCa(deps, id)));
  return new Set(
    cas.flatMap((ca) => (ca ? [certificateStream(ca.facts.sha256), anchorStream(ca.facts.sha256)] : [])),
  );
}

function isUndone(
  { undoneBy = [], subject }: Revocation,
  source: DivergedEvent,
  later: readonly DivergedEvent[],
): boolean {
  const readSubject = (event: DivergedEvent): string =>
    JSON.stringify(subject ? readFields(event)[subject] : null);
  return later.some((event) => undoneBy.includes(event.kind) && readSubject(event) === readSubject(source));
}

/** Records an external user's key that only the diverged events have, with its block, so that no message can bring it back. */
async function planUnknownKey(
  context: MergeContext,
  first: DivergedEvent,
  source: DivergedEvent,
): Promise<Step | null> {
  if (first.isErased || !isBlockedImport(first, source)) return null;
  if ((await context.log.read(first.stream)).length > 0) return null;
  const change: Change = [context.copy(source), context.copy(first, {}, source.version)];
  const merge = async (): Promise<Change> =>
    (await context.log.read(first.stream)).length > 0 ? [change[0]] : [change[1]!, change[0]];
  return { state: 'pending', apply: () => context.applyRule({ merge }, change) };
}

function isBlockedImport(first: DivergedEvent, source: DivergedEvent): boolean {
  if (first.kind === 'CertificateImported' && Object.hasOwn(certificateDecider.schemas, source.kind)) {
    const certificate = foldStream(certificateDecider, [first, source]);
    return certificate.status === 'known'
      ? certificate.trust === 'distrusted'
      : certificate.status === 'revoked';
  }
  if (first.kind !== 'PartnerKeyImported' || !Object.hasOwn(partnerKeyDecider.schemas, source.kind))
    return false;
  const { status } = foldStream(partnerKeyDecider, [first, source]);
  return status === 'revoked' || status === 'distrusted';
}

async function planCertificateRevocation(context: MergeContext, source: DivergedEvent): Promise<Step | null> {
  const { ledger, ca } = context.deps;
  const { status } = await loadState(ledger, certificateDecider, source.stream);
  if (status === 'absent') return null;
  const apply = async (): Promise<void> => {
    const sha256 = source.stream.slice(certificateStream('').length);
    if (status === 'known') await ca.revoke(sha256, readFields(source).reason, context.createMeta(source));
  };
  return { state: status === 'known' ? 'pending' : 'merged', apply };
}

const KEY_REASONS = {
  compromised: 'keyCompromise',
  superseded: 'superseded',
  'owner-left': 'affiliationChanged',
  unspecified: 'unspecified',
} as const satisfies Record<KeyRevocationReason, RevocationReason>;

/** By fingerprint, since either side may have renewed the OpenPGP key under a new record. */
async function planKeyRevocation(context: MergeContext, source: DivergedEvent): Promise<Step | null> {
  const { deps } = context;
  await awaitReadModels(deps);
  const { ownKeys } = deps.models;
  const fingerprint = ownKeys.get(source.stream.slice(keyStream('').length))?.facts.fingerprint;
  if (fingerprint === undefined) return null;
  const records = ownKeys.listByFingerprint(fingerprint).filter((key) => !hasSuccessor(key));
  const isPending = records.some(({ status }) => status !== 'revoked');
  const { reason } = parseCanonicalJson(source.payload) as { reason: KeyRevocationReason };
  const apply = async (): Promise<void> => {
    if (isPending) await revokeOpenPgp(deps, fingerprint, KEY_REASONS[reason], context.createMeta(source));
  };
  return { state: isPending ? 'pending' : 'merged', apply };
}

async function planVoiding(context: MergeContext, source: DivergedEvent): Promise<Step | null> {
  if (source.isErased) return null;
  const rule = createPdfRule(context);
  const change: Change = [context.copy(source)];
  const apply = (): Promise<void> => context.applyRule(rule, change);
  if (await context.isRecorded(source)) return { state: 'merged', apply };
  return (await rule.merge(change, context.log)).length > 0 ? { state: 'pending', apply } : null;
}
