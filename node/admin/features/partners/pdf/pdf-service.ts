/**
 * PDF encryption for the admin server. Reads from the read models, changes through deciders, and gets passwords only
 * from `keys`. A pair is one sender and one recipient, who share a PDF password. The messenger is an external service,
 * such as an SMS gateway, that delivers passwords.
 */

import { LogError } from '#consensus/event-log.ts';
import { addressKey, canonicalDomain } from '#domain/formats/address/address.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { pdfAccessDecider, pdfAccessStream } from '#domain/partners/pdf/pdf-access.ts';
import {
  currentPassword,
  isAnySender,
  type PdfPair,
  type PdfPasswordOrigin,
  pdfPairDecider,
  pdfPairStream,
} from '#domain/partners/pdf/pdf-pair.ts';
import { type PdfPolicy, pdfPolicySetting } from '#domain/partners/pdf/pdf-policy.ts';
import {
  DEFAULT_TEMPLATE,
  type TemplateRecord,
  templateDecider,
  templateStream,
} from '#domain/partners/pdf/template-record.ts';
import { parseAddressInput } from '#node/admin/features/users/users/parse-address.ts';
import {
  type Actor,
  AdminRefusal,
  type Page,
  type PageRequest,
} from '#node/admin/server/api/admin-request.ts';
import {
  matchesSearch,
  paginate,
  perform,
  type ServiceDeps,
  throwRefusal,
  toRefusal,
} from '#node/admin/server/api/service-deps.ts';
import type { PreviewRequest, TemplatePreview } from '#node/formats/pdf/preview/template-preview.ts';

/** `none`: reset, so the next PDF creates a new password. `invited`: a message is waiting for the recipient to choose one. */
export type PdfPasswordState = 'in-force' | 'expired' | 'none' | 'invited';

export interface PdfPairRow {
  /** `*` for a recipient's password that applies to all of our senders. */
  readonly sender: string;
  readonly recipient: string;
  readonly state: PdfPasswordState;
  /** The origin of the newest password; null if there has been none. */
  readonly origin: PdfPasswordOrigin | null;
  readonly sinceMs: number | null;
  /** Null if it never expires. */
  readonly expiresAtMs: number | null;
  /** Number of passwords so far. */
  readonly passwords: number;
  /** When the recipient's lockout after incorrect passwords ends; null if not locked. */
  readonly lockedUntilMs: number | null;
  readonly lastLoginMs: number | null;
  /** When the open invitation expires, if there is one. */
  readonly invitedUntilMs: number | null;
}

export interface PdfPairDetail extends PdfPairRow {
  readonly language: string | null;
  /** Newest first. Pass `number` to `show`. */
  readonly history: readonly {
    readonly number: number;
    readonly origin: PdfPasswordOrigin;
    readonly sinceMs: number;
    readonly untilMs: number | null;
    readonly expiresAtMs: number | null;
    /** Whether the password has been delivered. */
    readonly handedOver: boolean;
  }[];
}

export interface PdfStatistics {
  readonly pairs: number;
  readonly byState: Readonly<Record<PdfPasswordState, number>>;
  readonly byOrigin: Readonly<Record<PdfPasswordOrigin, number>>;
  readonly lockedAccounts: number;
  readonly openInvitations: number;
  /** New passwords on each of the last 30 days (UTC), oldest first. */
  readonly perDay: readonly { readonly dayMs: number; readonly passwords: number }[];
}

export interface PairAddresses {
  readonly sender: string;
  readonly recipient: string;
}

export type PdfService = ReturnType<typeof pdfService>;

export function pdfService(deps: ServiceDeps) {
  const { pdf } = deps.models;
  const normalisePair = ({ sender, recipient }: PairAddresses): PairAddresses => ({
    sender: isAnySender(sender) ? sender : addressKey(parseAddressInput(sender)),
    recipient: addressKey(parseAddressInput(recipient)),
  });
  const requirePair = async (addresses: PairAddresses): Promise<PairAddresses> => {
    const { sender, recipient } = normalisePair(addresses);
    if (pdf.getPair(sender, recipient).version > 0) return { sender, recipient };
    // A password that was made offline is unknown here until the merge.
    const { writeBlocker, reason } = await deps.ledger.status();
    if (writeBlocker === 'no-quorum') throw toRefusal(new LogError(writeBlocker, reason));
    throw new AdminRefusal('unknown', 'pdf.noPairPassword');
  };
  const listRows = (): PdfPairRow[] => listPairs(deps).map((pair) => toRow(deps, pair));
  return {
    /** With `address`, only the pairs in which it is the sender or the recipient. */
    async pairs(request: PageRequest & { address?: string | undefined }): Promise<Page<PdfPairRow>> {
      const addressFilter =
        request.address === undefined ? null : addressKey(parseAddressInput(request.address));
      const matchingRows = listRows()
        .filter(
          ({ sender, recipient }) =>
            addressFilter === null || sender === addressFilter || recipient === addressFilter,
        )
        .filter((row) => matchesSearch(request.search, row.sender, row.recipient))
        .sort((a, b) => (b.sinceMs ?? Infinity) - (a.sinceMs ?? Infinity));
      return paginate(matchingRows, request);
    },
    async pair(addresses: PairAddresses): Promise<PdfPairDetail | null> {
      const { sender, recipient } = normalisePair(addresses);
      const pair = listPairs(deps).find(
        (candidate) => candidate.sender === sender && candidate.recipient === recipient,
      );
      return pair ? toDetail(deps, pair) : null;
    },
    /** Reveals the password after recording the access and its reason. */
    async show(
      { number, ...addresses }: PairAddresses & { number: number },
      actor: Actor,
    ): Promise<{ readonly password: string }> {
      const { sender, recipient } = await requirePair(addresses);
      const stream = pdfPairStream(sender, recipient);
      const command = { type: 'ShowPdfPassword', password: number } as const;
      const { version: shownVersion } = await perform(deps, pdfPairDecider, stream, command, actor);
      return { password: await deps.keys.showPdfPassword({ stream, shownVersion }).catch(throwRefusal) };
    },
    /** The next PDF creates a new password. */
    async reset(addresses: PairAddresses, actor: Actor) {
      const { sender, recipient } = await requirePair(addresses);
      const command = { type: 'VoidPdfPassword', by: 'operator' } as const;
      await perform(deps, pdfPairDecider, pdfPairStream(sender, recipient), command, actor);
    },
    /** Sends the password to the sender again. */
    async resendNotice(addresses: PairAddresses, actor: Actor) {
      const { sender, recipient } = await requirePair(addresses);
      await perform(
        deps,
        pdfPairDecider,
        pdfPairStream(sender, recipient),
        { type: 'RequestPdfNotice' },
        actor,
      );
    },
    async unlock(addresses: PairAddresses, actor: Actor) {
      const { sender, recipient } = await requirePair(addresses);
      const command = { type: 'UnlockPdfAccount' } as const;
      await perform(deps, pdfAccessDecider, pdfAccessStream(sender, recipient), command, actor);
    },
    statistics: async () => computeStatistics(listRows(), listPairs(deps), deps.nowMs()),
    /** Includes the public key that verifies orders to the messenger (raw Ed25519, base64url). */
    async policy(): Promise<{ readonly policy: PdfPolicy; readonly messengerKey: string }> {
      if (deps.pastView) return { policy: pdf.policy, messengerKey: '' }; // The key is in the vault, not in the event log.
      const { publicKey } = await deps.keys
        .signMessengerRequest({ data: new Uint8Array(0) })
        .catch(throwRefusal);
      return { policy: pdf.policy, messengerKey: Buffer.from(publicKey).toString('base64url') };
    },
    /** A client that does not know `singleSignIn` leaves it unchanged. */
    async setPolicy(input: { policy: PdfPolicy }, actor: Actor) {
      const policy = { singleSignIn: pdf.policy.singleSignIn, ...input.policy };
      const hasWebmail = deps.models.webmail.policy.url !== null;
      const command = { value: policy, hasWebmail };
      await perform(deps, pdfPolicySetting, pdfPolicySetting.stream, command, actor);
    },
    /** By mail domain; `*` is the default. */
    templates: async (): Promise<readonly { readonly domain: string; readonly template: TemplateRecord }[]> =>
      [...pdf.templates()].map(([domain, template]) => ({ domain, template })),
    /** A client that does not know the contact details and URLs leaves them unchanged. */
    async setTemplate(input: { domain: string; template: TemplateRecord }, actor: Actor) {
      const domain = parseTemplateDomain(deps, input.domain);
      const { contact, webmailUrl, portalUrl } = new Map(pdf.templates()).get(domain) ?? {};
      const template = { contact, webmailUrl, portalUrl, ...input.template };
      if (domain === DEFAULT_TEMPLATE && (template.webmailUrl || template.portalUrl))
        throw new AdminRefusal('malformed', 'pdf.urlsInPolicies');
      const command = { type: 'SetPdfTemplate', domain, template } as const;
      await perform(deps, templateDecider, templateStream(domain), command, actor);
    },
    /** Renders a template, which need not be saved. */
    async preview(request: PreviewRequest): Promise<TemplatePreview> {
      // Load fonts and layout on demand, not at every start of `web`.
      const { renderTemplatePreview } = await import('#node/formats/pdf/preview/template-preview.ts');
      return renderTemplatePreview(request, deps.nowMs());
    },
    async removeTemplate({ domain }: { domain: string }, actor: Actor) {
      await perform(deps, templateDecider, templateStream(domain), { type: 'RemovePdfTemplate' }, actor);
    },
  };
}

function parseTemplateDomain({ models }: ServiceDeps, text: string): string {
  if (text === DEFAULT_TEMPLATE) return text;
  const domain = canonicalDomain(text);
  if (domain !== null && models.users.findDomain(`x@${domain}`)) return domain;
  throw new AdminRefusal('unknown', 'domains.unknown', { domain: text });
}

/** Includes pairs that have only an invitation so far. */
function listPairs({ models }: ServiceDeps): PdfPair[] {
  const invited = [...models.pdf.openInvitations()].filter(
    ({ sender, recipient }) => models.pdf.getPair(sender, recipient).passwords.length === 0,
  );
  return [
    ...models.pdf.pairs(),
    ...invited.map(({ sender, recipient }) => ({
      ...pdfPairDecider.initialState,
      sender: addressKey(sender),
      recipient: addressKey(recipient),
    })),
  ];
}

function toRow(deps: ServiceDeps, pair: PdfPair): PdfPairRow {
  const { pdf } = deps.models;
  const { sender, recipient, passwords } = pair;
  const nowMs = deps.nowMs();
  const newest = passwords.at(-1);
  const access = pdf.getAccess(sender, recipient);
  const invitation = pdf.getInvitation(sender, recipient);
  const invitedUntilMs = invitation.status === 'open' ? invitation.expiresAt : null;
  const isExpired = newest !== undefined && newest.until === null;
  const stateWithoutInvitation = isExpired ? 'expired' : 'none';
  const inactiveState = invitedUntilMs === null ? stateWithoutInvitation : 'invited';
  return {
    sender,
    recipient,
    state: currentPassword(pair, nowMs) ? 'in-force' : inactiveState,
    origin: newest?.origin ?? null,
    sinceMs: newest?.since ?? null,
    expiresAtMs: newest?.expiresAt ?? null,
    passwords: passwords.length,
    lockedUntilMs: access.lockedUntil > nowMs ? access.lockedUntil : null,
    lastLoginMs: access.lastLogin,
    invitedUntilMs,
  };
}

function toDetail(deps: ServiceDeps, pair: PdfPair): PdfPairDetail {
  const history = pair.passwords.map(({ version, origin, since, until, expiresAt, handedOver }) => {
    return { number: version, origin, sinceMs: since, untilMs: until, expiresAtMs: expiresAt, handedOver };
  });
  return { ...toRow(deps, pair), language: pair.language, history: history.reverse() };
}

const STATISTICS_DAYS = 30;

function computeStatistics(
  rows: readonly PdfPairRow[],
  pairs: readonly PdfPair[],
  nowMs: number,
): PdfStatistics {
  const byState = { 'in-force': 0, expired: 0, none: 0, invited: 0 };
  const byOrigin = { made: 0, stated: 0, chosen: 0, imported: 0 };
  for (const { state, origin } of rows) {
    byState[state] += 1;
    if (origin) byOrigin[origin] += 1;
  }
  const today = Math.floor(nowMs / DAY_MS);
  const perDay = Array.from({ length: STATISTICS_DAYS }, (_, i) => {
    return { dayMs: (today - STATISTICS_DAYS + 1 + i) * DAY_MS, passwords: 0 };
  });
  for (const { passwords } of pairs) {
    for (const { since } of passwords) {
      const day = perDay[Math.floor(since / DAY_MS) - today + STATISTICS_DAYS - 1];
      if (day) day.passwords += 1;
    }
  }
  return {
    pairs: rows.length,
    byState,
    byOrigin,
    lockedAccounts: rows.filter((row) => row.lockedUntilMs !== null).length,
    openInvitations: rows.filter((row) => row.invitedUntilMs !== null).length,
    perDay,
  };
}
