/**
 * Sends and verifies emailed codes for visitors who have only their address (ADR 0011). Anyone can make these requests, so
 * neither the response nor its timing reveals whether the address has a message.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { addressKey } from '#domain/formats/address/address.ts';
import type { Language } from '#domain/kernel/language.ts';
import { issueCode, verifyCode } from '#node/mail/protect/partners/codes/one-time-codes.ts';
import {
  type AddressParams,
  SEND_ADDRESS_CODE,
  VERIFY_ADDRESS_CODE,
  type Verdict,
} from '#node/partners/webmail/protocol/sign-in-requests.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import {
  type CodeHandlerPorts,
  codeTraceFields,
  emailCode,
  flagIfUnknown,
  isAccountUnknown,
  MIN_RESPONSE_MS,
  openCard,
  releaseMailboxKey,
  resolveCodeChannel,
} from './serve-codes.ts';
import { defineHandler, type RequestHandler } from './serve-requests.ts';

interface Ports extends CodeHandlerPorts {
  readonly ledger: CodeHandlerPorts['ledger'] & Pick<LedgerPort, 'status' | 'offline'>;
  readonly log: Log;
}

export function addressCodeHandlers(ports: Ports): RequestHandler[] {
  /** Omits the error message, which could contain a code. */
  const logFailure = ({ name, code }: NodeJS.ErrnoException): void =>
    ports.log.warn({ fault: code ?? name }, 'cannot send a sign-in code');

  return [
    defineHandler(SEND_ADDRESS_CODE, async ({ language, ...params }) => {
      await requireWritableLog(ports);
      const isUnknown = isAccountUnknown(ports, params.message?.mailbox ?? '');
      sendCode(ports, params, language).catch(logFailure); // Not awaited, since it takes longer if a code is sent.
      await sleep(MIN_RESPONSE_MS);
      return flagIfUnknown({}, isUnknown);
    }),

    defineHandler(VERIFY_ADDRESS_CODE, async ({ code, ...params }) => {
      await requireWritableLog(ports);
      const isUnknown = isAccountUnknown(ports, params.message?.mailbox ?? '');
      const [verdict] = await Promise.all([checkCode(ports, params, code), sleep(MIN_RESPONSE_MS)]);
      return flagIfUnknown(verdict, isUnknown);
    }),
  ];
}

/** Fails for every address alike. Otherwise only those with a message would get an error. */
async function requireWritableLog({ ledger }: Ports): Promise<void> {
  if ((await ledger.status()).writable || (await ledger.offline.status()).active) return;
  throw Object.assign(new Error('the event log is read-only'), { code: 'read-only' });
}

/** Null unless the gateways have granted emailed codes for this message to this address. */
async function resolveAddressChannel(ports: Ports, { address, message }: AddressParams) {
  // Checked along with `isAccountUnknown`, so that only one gateway sends or verifies the code.
  if (message === null || !ports.models.webmail.findAccountByName(message.mailbox)) return null;
  const card = await openCard(ports, message);
  const channel =
    card?.grant.mailbox === message.mailbox ? await resolveCodeChannel(ports, card.grant, 'email') : null;
  if (!card || !channel || addressKey(channel.to) !== addressKey(address)) return null;
  // These codes have their own limits, so that a stranger cannot use up those of the link.
  return { ...channel, subject: `${channel.subject} without link`, card, item: message.item };
}

async function sendCode(ports: Ports, params: AddressParams, language: Language): Promise<void> {
  const channel = await resolveAddressChannel(ports, params);
  if (!channel) return;
  const { to, subject, card, account, item } = channel;
  const { grant } = card;
  const issued = await issueCode(ports, subject);
  if (issued.kind === 'wait') return;
  const traceFields = codeTraceFields(grant, account, item);
  await emailCode(ports, { to, sender: grant.sender, code: issued.code, language, traceFields }, card);
}

async function checkCode(ports: Ports, params: AddressParams, code: string): Promise<Verdict> {
  const channel = await resolveAddressChannel(ports, params);
  if (!channel || (await verifyCode(ports, channel.subject, code)) !== 'correct') return { kind: 'wrong' };
  return releaseMailboxKey(ports, channel.account, 'email');
}
