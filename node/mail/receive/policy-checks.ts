/**
 * Applies the connection policy at each step of a session: the matching rule, rate limits and DNS checks.
 *
 * Cheap checks come first and DNS last. Each function returns a rejection, or null to proceed.
 */

import { getDomain } from '#domain/formats/address/address.ts';
import type { SessionInfo } from '#domain/formats/smtp/envelope.ts';
import type { ClientConnection, CompiledRule } from '#domain/mail/connection-rules/compiled-rules.ts';
import { type DnsCheck, resolveDnsChecks } from '#domain/mail/connection-rules/receive-limits.ts';
import { dnsRejection, POLICY_REJECTIONS, type Rejection } from '#domain/mail/connection-rules/rejections.ts';
import { createRouter, type Router } from '#node/mail/routing/mailer-table.ts';
import { createPeerMatcher } from '#node/platform/auth/peer-list.ts';
import { isGatewayName } from '#node/platform/service-address/gateway-names.ts';
import type { ReceiveContext, SessionFacts } from './context.ts';
import { parseMail, parseRecipient, withoutAuthParameter } from './mail-command.ts';
import { REPLIES } from './replies.ts';

export interface PolicyInput {
  /** Null if no rule matches, so that only the global limits apply. */
  readonly rule: CompiledRule | null;
  readonly facts: SessionFacts;
  /** TLS 1.2 or later. */
  readonly isSecure: boolean;
}

/** The text of a MAIL or RCPT command after its verb. */
const commandArguments = (command: Buffer): string => command.toString('utf8').slice('MAIL'.length);

export function checkConnection(context: ReceiveContext, connection: ClientConnection): Rejection | null {
  const { policy, rates } = context;
  const { findRule } = policy.current();
  if (findRule === null) return policy.isUnreadable() ? REPLIES.notAccepting : null;
  const matchedRule = findRule(connection);
  const rejection =
    matchedRule &&
    (matchedRule.connectRejection ?? checkRate(rates, matchedRule, 'connections', connection.peer));
  if (rejection) traceConnection(context, connection, rejection, matchedRule.rule.name);
  return rejection;
}

/** Traces at most one rejection per client and minute, so that a persistent client cannot flood the trace. */
export function traceConnection(
  { rates, journal }: ReceiveContext,
  connection: ClientConnection,
  reply: Rejection,
  rule: string,
): void {
  if (!rates.take(`traced ${rule}`, connection.peer, 1)) return;
  const { peer, listener } = connection;
  const text = `${reply.code} ${reply.status} ${reply.text}`;
  const record = { event: 'refused', listener, peer, reply: text, rule };
  journal.write({ atMs: Date.now(), ...record, spoolId: null, sender: null, recipients: [], sizeBytes: 0 });
}

const RATE_LIMIT_REJECTIONS = {
  connections: POLICY_REJECTIONS.tooManyConnections,
  mails: POLICY_REJECTIONS.tooManyMessages,
  recipients: POLICY_REJECTIONS.tooManyRecipients,
};

function checkRate(
  rates: ReceiveContext['rates'],
  { rule }: CompiledRule,
  limitKind: keyof typeof RATE_LIMIT_REJECTIONS,
  peer: string,
): Rejection | null {
  const limit = rule.perMinute?.[limitKind];
  return limit === undefined || rates.take(`${limitKind} ${rule.name}`, peer, limit)
    ? null
    : RATE_LIMIT_REJECTIONS[limitKind];
}

export async function checkMailFrom(
  context: ReceiveContext,
  { rule, facts, isSecure }: PolicyInput,
  command: Buffer,
): Promise<Rejection | null> {
  const text = commandArguments(command);
  const parsed = parseMail(commandArguments(withoutAuthParameter(command)), { requireTls: true });
  if (!parsed.ok) return null; // The session reports the syntax error.
  const { sender } = parsed.value;
  if (rule) {
    if (rule.rule.tls === 'required' && !isSecure) return POLICY_REJECTIONS.tlsRequired;
    const rejection =
      checkParameters(rule, text) ??
      rule.checkSender(sender) ??
      checkRate(context.rates, rule, 'mails', facts.peerAddress);
    if (rejection) return rejection;
  }
  const subjects: Partial<Record<DnsCheck, string>> = {};
  if (!isPrivate(facts.peerAddress)) {
    subjects.peerName = facts.peerAddress;
    subjects.heloName = facts.helo;
  }
  const domain = sender === null ? null : getDomain(sender);
  if (domain !== null && context.recipients.isLocalDomain(domain) !== true) subjects.senderDomain = domain;
  return checkDns(context, rule, facts.zone, subjects);
}

export async function checkRcptTo(
  context: ReceiveContext,
  { rule, facts }: PolicyInput,
  command: Buffer,
): Promise<Rejection | null> {
  const text = commandArguments(command);
  const parsed = parseRecipient(text, true, context.settings.hostname);
  if (!parsed.ok) return null;
  const { address } = parsed.value;
  const rejection =
    rule &&
    (checkParameters(rule, text) ??
      rule.checkRecipient(address) ??
      checkRate(context.rates, rule, 'recipients', facts.peerAddress));
  if (rejection) return rejection;
  const domain = getDomain(address);
  const isExternal =
    context.recipients.isLocalDomain(domain) === false && !isGatewayName(context.settings, domain);
  // Relaying from outside is rejected anyway.
  if (facts.zone === 'outside' || !isExternal || hasRoute(context, address)) return null;
  return checkDns(context, rule, facts.zone, { recipientDomain: domain });
}

/** Private addresses have no public DNS names. They are the gateway itself, relaying between organisations, or a NAT router. */
const isPrivate = createPeerMatcher([
  '127.0.0.0/8',
  '10.0.0.0/8',
  '172.16.0.0/12',
  '192.168.0.0/16',
  '169.254.0.0/16',
  '100.64.0.0/10',
  '::1/128',
  'fc00::/7',
  'fe80::/10',
]);

async function checkDns(
  { policy, dns }: ReceiveContext,
  rule: CompiledRule | null,
  zone: SessionInfo['zone'],
  subjects: Partial<Record<DnsCheck, string>>,
): Promise<Rejection | null> {
  const { dns: configured = {} } = policy.current().limits;
  // Internal servers rarely have public DNS names, so those are checked only if a rule requires it.
  const globalChecks = zone === 'outside' ? configured : { recipientDomain: configured.recipientDomain };
  const checks = resolveDnsChecks(rule?.rule.dns, globalChecks).filter(
    ([check]) => subjects[check] !== undefined,
  );
  const results = await Promise.all(checks.map(([check]) => dns.check(check, subjects[check] ?? '')));
  const failed = checks.find((_, i) => results[i] === 'no');
  return failed ? dnsRejection(...failed) : null;
}

const routerCache = new WeakMap<object, Router>();

/** A domain with its own route need not exist in DNS. */
function hasRoute({ settings }: ReceiveContext, address: string): boolean {
  const { routes } = settings.send;
  const router = routerCache.get(routes) ?? createRouter(routes.filter(({ domain }) => domain !== '*'));
  routerCache.set(routes, router);
  return router(address, false).target.kind === 'host';
}

/** The MAIL and RCPT parameters of each extension. */
const PARAMETERS: readonly (readonly [extension: string, parameter: RegExp])[] = [
  ['SIZE', /^SIZE=/i],
  ['8BITMIME', /^BODY=/i],
  ['BINARYMIME', /^BODY=BINARYMIME$/i],
  ['SMTPUTF8', /^SMTPUTF8$/i],
  ['DSN', /^(?:RET|ENVID|NOTIFY|ORCPT)=/i],
  ['REQUIRETLS', /^REQUIRETLS$/i],
  ['CHECKPOINT', /^TRANSID=/i],
  ['AUTH', /^AUTH=/i],
];

function checkParameters({ disabledFeatures }: CompiledRule, text: string): Rejection | null {
  if (disabledFeatures.size === 0) return null;
  const parameters = text.slice(text.lastIndexOf('>') + 1).split(' ');
  const usesDisabledExtension = PARAMETERS.some(
    ([extension, parameter]) =>
      disabledFeatures.has(extension) && parameters.some((word) => parameter.test(word)),
  );
  return usesDisabledExtension ? POLICY_REJECTIONS.parameter : null;
}
