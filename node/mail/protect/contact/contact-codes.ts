/**
 * Proves a visitor's address with an emailed code. Anyone can request one, so besides the cluster's limits for each
 * address, this gateway limits them for each mailbox, for each network and in total.
 */
import { randomUUID } from 'node:crypto';
import { addressKey, parseMailbox } from '#domain/formats/address/address.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import { contactCodeNotice } from '#domain/partners/contact/notices.ts';
import { rateWaitMs } from '#domain/partners/contact/sending-limits.ts';
import { CODE_VALID_MINUTES } from '#domain/partners/one-time-code.ts';
import { type CodePorts, issueCode, verifyCode } from '#node/mail/protect/codes/one-time-codes.ts';
import { sendNotice } from '#node/mail/protect/notices/send-notice.ts';
import { createUsageLog, senderKey } from '#node/partners/limits/usage-log.ts';
import { getDomainBranding } from '#node/partners/page-kit/branding.ts';
import type {
  CHECK_CONTACT_CODE,
  ParamsOf,
  ResultOf,
  SEND_CONTACT_CODE,
} from '#node/partners/webmail/protocol/visitor-requests.ts';
import { toNetworkKey } from '#node/platform/auth/lockout.ts';
import { type ContactPorts, noReplyAddress } from './contact-ports.ts';
import { sealVisitorToken } from './visitor-tokens.ts';

const TICKET_TTL_MS = 4 * HOUR_MS;
const MAILBOX_HOURLY_LIMIT = 5;
const MAILBOX_DAILY_LIMIT = 10;
const NETWORK_HOURLY_LIMIT = 10;
/** Excludes address literals, bare host names and source routes, which could direct the email to an arbitrary host. */
const PUBLIC_ADDRESS = /^[^"%!@]+@[^[\]]+\.[a-z][a-z0-9-]+$/i;

type SendCode = typeof SEND_CONTACT_CODE;
type CheckCode = typeof CHECK_CONTACT_CODE;

export interface ContactCodes {
  send(params: ParamsOf<SendCode>): Promise<ResultOf<SendCode>>;
  check(params: ParamsOf<CheckCode>): Promise<ResultOf<CheckCode>>;
}

export function createContactCodes(ports: ContactPorts & CodePorts): ContactCodes {
  const { models, node, nowMs } = ports;
  const { users } = models;
  const usage = createUsageLog();

  function resolveParties({ domain, label, address }: Omit<ParamsOf<CheckCode>, 'code'>) {
    const to = models.contact.listMailboxes(domain).find((mailbox) => mailbox.label === label)?.address;
    if (to === undefined || users.findDomain(to) === null) return 'noMailbox';
    const parsed = parseMailbox(address);
    if (!parsed.ok || !PUBLIC_ADDRESS.test(parsed.address.text)) return 'badAddress';
    const from = parsed.address.text;
    if (users.findOrganisation(from) === users.findOrganisation(to)) return 'ownAddress';
    return { from, to, subject: `contact ${domain} ${addressKey(from)}` };
  }

  /** Counts a code and returns 0, or returns the time until one may be sent. */
  function consumeQuota(address: string, peer: string): number {
    const atMs = nowMs();
    const mailboxKey = `to ${senderKey(address)}`;
    const networkKey = `network ${toNetworkKey(peer)}`;
    const waitMs = Math.max(
      rateWaitMs(usage.get(mailboxKey), MAILBOX_HOURLY_LIMIT, HOUR_MS, atMs),
      rateWaitMs(usage.get(mailboxKey), MAILBOX_DAILY_LIMIT, DAY_MS, atMs),
      rateWaitMs(usage.get(networkKey), NETWORK_HOURLY_LIMIT, HOUR_MS, atMs),
      rateWaitMs(usage.get('all'), models.contact.settings.codesPerHour, HOUR_MS, atMs),
    );
    if (waitMs === 0)
      for (const key of [mailboxKey, networkKey, 'all']) usage.add(key, { atMs, sizeBytes: 0 });
    return waitMs;
  }

  return {
    async send({ peer, language, ...entered }) {
      const parties = resolveParties(entered);
      if (typeof parties === 'string') return { kind: parties };
      const waitMs = consumeQuota(parties.from, peer);
      if (waitMs > 0) return { kind: 'tooManyCodes', waitMs };
      const issued = await issueCode(ports, parties.subject);
      if (issued.kind === 'wait') return { kind: 'tooManyCodes', waitMs: issued.waitMs };
      const company = getDomainBranding(models, entered.domain, language).organisation;
      await sendNotice(ports, {
        id: `contact code ${randomUUID()}`,
        spoolId: `${node}.0.contact-code`,
        kind: 'contactCode',
        from: noReplyAddress(entered.domain),
        fromName: company,
        to: parties.from,
        language,
        expiresAtMs: nowMs() + CODE_VALID_MINUTES * MINUTE_MS,
        traceFields: { purpose: 'code' },
        content: contactCodeNotice(language, { code: issued.code, company, minutes: CODE_VALID_MINUTES }),
      });
      return { kind: 'sent' };
    },

    async check({ code, ...entered }) {
      const parties = resolveParties(entered);
      if (typeof parties === 'string') return { kind: 'codeExpired' };
      const { from, to, subject } = parties;
      const result = await verifyCode(ports, subject, code);
      if (result !== 'correct') return { kind: result === 'wrong' ? 'wrongCode' : 'codeExpired' };
      const ticket = { kind: 'ticket', from, to, expiresAtMs: nowMs() + TICKET_TTL_MS } as const;
      return { kind: 'correct', ticket: await sealVisitorToken(ports, ticket) };
    },
  };
}
