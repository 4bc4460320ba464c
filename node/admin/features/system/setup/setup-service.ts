/** The initial setup. Domains and rules are changed through their own services, so that their validation applies. */

import { randomUUID } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { type Answers, firstRunDecider, firstRunStream } from '#domain/admin/setup/first-run.ts';
import type { RuleSet } from '#domain/policy/rule-set.ts';
import type { PolicyService } from '#node/admin/features/policy/rules/policy-service.ts';
import { hostnamesOf } from '#node/admin/features/system/endpoints/gateway-endpoints.ts';
import { type GatewaysDeps, knownGateways } from '#node/admin/features/system/endpoints/known-gateways.ts';
import {
  exchangeCommands,
  type Hop,
  insideHops,
  postfixCommands,
} from '#node/admin/features/system/endpoints/mail-server-settings.ts';
import type { SettingsApplier } from '#node/admin/features/system/settings/apply-settings.ts';
import type { SettingsOutcome } from '#node/admin/features/system/settings/settings-types.ts';
import { addressOf, domainOf } from '#node/admin/features/users/users/parse-address.ts';
import type { UsersService } from '#node/admin/features/users/users/users-service.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import {
  awaitReadModels,
  perform,
  type ServiceDeps,
  throwRefusal,
} from '#node/admin/server/api/service-deps.ts';
import { isHostName } from '#node/formats/crypto/x509/issue-server-certificate.ts';
import { DEMO_DOMAIN } from '#node/mail/bootstrap/initial-state.ts';
import { rowFinder } from '#node/mail/routing/mailer-table.ts';
import { caSettingsOf } from '#node/pki/ca/ca-ports.ts';
import type { CertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { replaceRoot } from '#node/pki/ca/replace-root.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { isWildcard } from '#node/platform/config/wildcard-address.ts';
import { isRange } from '#node/platform/config/written-settings.ts';
import { loadState } from '#node/storage/ledger/execute.ts';
import { type CheckDeps, checkAnswers } from './check-answers.ts';
import { createFinding, type Finding } from './findings.ts';
import { type Server, serverName, submitMessage } from './probe-server.ts';
import { removeSampleData } from './sample-data.ts';
import {
  currentAuthority,
  DEFAULT_SETTINGS,
  domainsOf,
  type Planned,
  planSetup,
  ruleSetOf,
} from './setup-plan.ts';
import type { SentTestMail, SetupPlan, SetupState } from './setup-types.ts';

interface SetupDeps extends ServiceDeps, CheckDeps, GatewaysDeps {
  readonly applier: SettingsApplier;
  readonly authority: Pick<CertificateAuthority, 'revoke'>;
  readonly people: Pick<UsersService, 'addDomain' | 'removeDomain'>;
  readonly policy: Pick<PolicyService, 'state' | 'saveDraft' | 'publish'>;
}

/** Normalises the answers, and rejects invalid ones at their own step rather than at the end. */
function validateAnswers(answers: Answers): Answers {
  const { hostname, domains, mailServer, authority, rules } = answers;
  if (hostname && !(isHostName(hostname) && hostname.includes('.')))
    throw new AdminRefusal('malformed', 'Enter the fully qualified name, such as gateway.example.org.');
  const invalidRange =
    mailServer && 'peers' in mailServer ? mailServer.peers.find((p) => !isRange(p)) : undefined;
  if (invalidRange !== undefined)
    throw new AdminRefusal(
      'malformed',
      `${invalidRange} is not an IP address or a range such as 192.0.2.0/24.`,
    );
  if (authority?.kind === 'own' && !URL.canParse(authority.crlUrl))
    throw new AdminRefusal('malformed', `${authority.crlUrl} is not a valid URL.`);
  if (rules) ruleSetOf(rules);
  return { ...answers, ...(domains && { domains: [...new Set(domains.map(domainOf))] }) };
}

/** Each command needs its own request ID. */
const withNewRequestId = (by: Actor): Actor => ({ ...by, requestId: randomUUID(), atMs: Date.now() });

async function publish({ policy }: SetupDeps, ruleSet: RuleSet, by: Actor): Promise<void> {
  const { draft, version } = await policy.state();
  if (draft === null) await policy.saveDraft({ book: ruleSet, version }, withNewRequestId(by));
  else if (!isDeepStrictEqual(draft.book, ruleSet))
    throw new AdminRefusal('not-allowed', 'There is a draft rule set. Publish or discard it first.');
  await policy.publish({ version: draft === null ? version + 1 : version }, withNewRequestId(by));
}

/** Runs before the settings change, so that no mail is sent with rules or certificates that are about to be replaced. */
async function applyLogChanges(
  deps: SetupDeps,
  { plan, change, book: ruleSet }: Planned,
  by: Actor,
): Promise<void> {
  if (ruleSet) await publish(deps, ruleSet, by);
  if (plan.authority !== null) {
    const issued = [...deps.models.certificates.all()].filter(({ authorityId }) => authorityId !== null);
    const fingerprints = issued.map(({ facts }) => facts.sha256);
    const ca = caSettingsOf(change.draft.settings);
    await replaceRoot(deps, ca, fingerprints, withNewRequestId(by)).catch(throwRefusal);
    await awaitReadModels(deps);
  }
  for (const domain of plan.addedDomains) await deps.people.addDomain({ domain }, withNewRequestId(by));
  for (const domain of plan.removedDomains) await deps.people.removeDomain({ domain }, withNewRequestId(by));
  if (plan.leavesTryOut) await removeSampleData(deps, plan.removedUsers, withNewRequestId(by));
}

export function setupService(deps: SetupDeps) {
  const { settings, ledger } = deps;
  const stream = firstRunStream(settings.node);
  const readFirstRun = () => loadState(ledger, firstRunDecider, stream).catch(throwRefusal);
  return {
    async state(): Promise<SetupState> {
      const { answers, isDeclined } = await readFirstRun();
      const { tryOut, hostname } = settings;
      const domains = domainsOf(deps);
      const isUntouched = hostname === DEFAULT_SETTINGS.hostname && domains.every((d) => d === DEMO_DOMAIN);
      const { name, mayBeNamed } = await currentAuthority(deps);
      const gateways = await knownGateways(deps).catch(throwRefusal);
      const hops = tryOut ? [] : insideHops(gateways);
      return {
        ...{ answers, tryOut, hostname, domains, authority: { name, mayBeNamed } },
        isOffered: tryOut && !isDeclined && (isUntouched || Object.keys(answers).length > 0),
        lines: hops.length > 0 ? mailServerConfig(answers, hops) : null,
        inside: hops.map(serverName).join(', ') || null,
        mxHosts: hostnamesOf(gateways),
      };
    },
    async answer(answers: Answers, by: Actor) {
      const command = { type: 'AnswerFirstRun', answers: validateAnswers(answers) } as const;
      await perform(deps, firstRunDecider, stream, command, by);
    },
    async decline(by: Actor) {
      await perform(deps, firstRunDecider, stream, { type: 'DeclineFirstRun' }, by);
    },
    /**
     * Queries DNS and the servers named in `answers`, without sending mail. `partner` is an external address for
     * testing the next hop.
     */
    async check(input: { answers: Answers; partner?: string | undefined }): Promise<readonly Finding[]> {
      const { answers, partner } = input;
      const request = validateAnswers(answers);
      const all = { ...(await readFirstRun()).answers, ...request };
      const gateways = await knownGateways(deps).catch(throwRefusal);
      const others = hostnamesOf(gateways.filter(({ name }) => name !== settings.node));
      return checkAnswers(deps, {
        current: request,
        all,
        others,
        partner: partner ? addressOf(partner) : null,
      });
    },
    plan: async ({ leaveTryOut }: { leaveTryOut: boolean }): Promise<SetupPlan> =>
      (await planSetup(deps, (await readFirstRun()).answers, leaveTryOut)).plan,
    /** Applies the plan, the settings last. After a failure, calling it again completes the rest. */
    async apply({ leaveTryOut }: { leaveTryOut: boolean }, by: Actor): Promise<SettingsOutcome> {
      const all = await planSetup(deps, (await readFirstRun()).answers, leaveTryOut);
      const bad = all.plan.findings.find(({ tone }) => tone === 'bad');
      if (bad) throw new AdminRefusal('not-allowed', bad.text);
      return deps.applier.apply(all.change, by, () => applyLogChanges(deps, all, by));
    },
    /** Submits it to the mail server of the sender's domain or, in demo mode, to the gateway itself. */
    sendTestMail: sendTestMail.bind(null, deps),
  };
}

function firstServer(settings: Settings, sender: string): Server | null {
  if (settings.tryOut) {
    const listener = settings.receive.listeners.find(({ zone }) => zone === 'inside');
    if (!listener) return null;
    return {
      host: isWildcard(listener.address) ? '127.0.0.1' : listener.address,
      port: listener.port,
      tls: 'none',
    };
  }
  const row = rowFinder(settings.send.routes)(sender);
  // The default route leads outside, so the message would bypass the gateway.
  return row === null || row.domain === '*' || row.host.startsWith('mx:') ? null : row;
}

/** Sends the setup's test message. It starts at the internal mail server, like all other mail. */
async function sendTestMail(
  { settings, models }: ServiceDeps,
  input: { readonly sender: string; readonly recipient: string },
): Promise<SentTestMail> {
  const [sender, recipient] = [addressOf(input.sender), addressOf(input.recipient)];
  if (models.people.domainOf(sender) === null || models.people.domainOf(recipient) !== null)
    throw new AdminRefusal(
      'not-allowed',
      'The sender must be in one of your mail domains, and the recipient must be external.',
    );
  const sinceMs = Date.now();
  const lines = [
    `From: <${sender}>`,
    `To: <${recipient}>`,
    'Subject: Test of the mail gateway',
    `Date: ${new Date(sinceMs).toUTCString().replace('GMT', '+0000')}`,
    `Message-ID: <${randomUUID()}@${settings.hostname}>`,
    'MIME-Version: 1.0',
    'Content-Type: text/plain; charset=us-ascii',
    '',
    'This message tests a new mail gateway. No action is needed.',
  ];
  const server = firstServer(settings, sender);
  if (!server) return { sinceMs, finding: createFinding('send-yourself', sender, 'no route matches it') };
  const refusal = await submitMessage(server, settings, { sender, recipient, lines });
  const finding =
    refusal === null
      ? createFinding('handed-over', serverName(server))
      : createFinding('send-yourself', sender, refusal);
  return { sinceMs, finding };
}

/** Generates the commands that make the internal mail server send all outgoing mail to the gateways. */
function mailServerConfig({ mailServer }: Answers, hops: readonly Hop[]): string | null {
  if (mailServer?.kind === 'postfix') return postfixCommands(hops, 'smtp_tls_security_level = may');
  return mailServer?.kind === 'exchange' ? exchangeCommands(hops) : null;
}
