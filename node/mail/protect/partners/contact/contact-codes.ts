/**
 * Proves a visitor's address with an emailed code. Anyone can request one, so besides the cluster's limits for each
 * address, this gateway limits them for each mailbox, for each network and in total.
 */

import { randomUUID } from 'node:crypto';
import { addressKey, parseMailbox } from '#domain/formats/address/address.ts';
import { HOUR_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import { contactCodeNotice } from '#domain/partners/contact/notices.ts';
import { CODE_VALID_MINUTES } from '#domain/partners/one-time-code.ts';
import { sendNotice } from '#node/mail/notices/send-notice.ts';
import { createCodeQuota } from '#node/mail/protect/partners/codes/code-quota.ts';
import { type CodePorts, issueCode, verifyCode } from '#node/mail/protect/partners/codes/one-time-codes.ts';
import { getDomainBranding } from '#node/partners/page-kit/branding.ts';
import type {
  CHECK_CONTACT_CODE,
  ParamsOf,
  ResultOf,
  SEND_CONTACT_CODE,
} from '#node/partners/webmail/protocol/visitor-requests.ts';
import { type ContactPorts, noReplyAddress } from './contact-ports.ts';
import { sealVisitorToken } from './visitor-tokens.ts';

const TICKET_TTL_MS = 4 * HOUR_MS;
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
  const consumeQuota = createCodeQuota(nowMs);

  function resolveParties({ domain, label, address }: Omit<ParamsOf<CheckCode>, 'code'>) {
    const to = models.contact.listMailboxes(domain).find((mailbox) => mailbox.label === label)?.address;
    if (to === undefined || users.findDomain(to) === null) return 'noMailbox';
    const parsed = parseMailbox(address);
    if (!parsed.ok || !PUBLIC_ADDRESS.test(parsed.address.text)) return 'badAddress';
    const from = parsed.address.text;
    if (users.findOrganisation(from) === users.findOrganisation(to)) return 'ownAddress';
    return { from, to, subject: `contact ${domain} ${addressKey(from)}` };
  }

  return {
    async send({ peer, language, ...entered }) {
      const parties = resolveParties(entered);
      if (typeof parties === 'string') return { kind: parties };
      const waitMs = consumeQuota(parties.from, peer, {
        perNetwork: NETWORK_HOURLY_LIMIT,
        total: models.contact.settings.codesPerHour,
      });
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
