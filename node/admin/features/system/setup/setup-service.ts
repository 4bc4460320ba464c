/** The initial setup: its answers, their tests and plan, and the test message. */

import { randomUUID } from 'node:crypto';
import { isIP } from 'node:net';
import {
  type Answers,
  firstRunDecider,
  firstRunStream,
  type PartialAnswers,
} from '#domain/admin/setup/first-run.ts';
import { toRuleChoices } from '#domain/admin/setup/saved-choices.ts';
import type { Language } from '#domain/kernel/language.ts';
import { DEFAULT_TEMPLATE } from '#domain/partners/pdf/template-record.ts';
import type { OcrCheck } from '#node/admin/features/monitoring/configuration/ocr-check.ts';
import { uniqueHostnames } from '#node/admin/features/system/endpoints/gateway-endpoints.ts';
import {
  type GatewaysDeps,
  listKnownGateways,
} from '#node/admin/features/system/endpoints/known-gateways.ts';
import {
  exchangeCommands,
  type Hop,
  insideHops,
  postfixCommands,
} from '#node/admin/features/system/endpoints/mail-server-settings.ts';
import type { SettingsOutcome } from '#node/admin/features/system/settings/settings-types.ts';
import { parseAddressInput, parseDomainInput } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform, type ServiceDeps, throwRefusal } from '#node/admin/server/api/service-deps.ts';
import { isHostName } from '#node/formats/crypto/x509/issue-server-certificate.ts';
import { DEMO_DOMAIN } from '#node/mail/bootstrap/initial-state.ts';
import { createRowFinder } from '#node/mail/routing/mailer-table.ts';
import { isRange } from '#node/platform/config/address-syntax.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { isWildcard } from '#node/platform/config/wildcard-address.ts';
import { loadState } from '#node/storage/ledger/execute.ts';
import { type ApplyPlanDeps, applyPlan } from './apply-plan.ts';
import { type CheckDeps, checkAnswers } from './check-answers.ts';
import { completeSections, defaultListenAnswer, defaultPorts, withDefaults } from './default-answers.ts';
import { createFinding, type Finding } from './findings.ts';
import { readCurrentCa } from './plan-ca.ts';
import { ruleSetFromAnswers } from './plan-rules.ts';
import { hasWorkingWebmail } from './plan-webmail.ts';
import { formatServerName, type Server, submitMessage } from './probe-server.ts';
import { DEFAULT_SETTINGS, listMailDomains, planSetup } from './setup-plan.ts';
import type { SentTestMail, SetupOptions, SetupPlan, SetupState } from './setup-types.ts';

type SetupDeps = ApplyPlanDeps & CheckDeps & GatewaysDeps & { readonly ocr: Pick<OcrCheck, 'checkRuleSet'> };

/** Normalises the answers, and rejects invalid ones at their own step rather than at the end. */
function validateAnswers(answers: Answers): Answers {
  const { hostname, domains, mailServer, inbound, authority, webmail } = answers;
  if (hostname && !(isHostName(hostname) && hostname.includes('.')))
    throw new AdminRefusal('malformed', 'setup.invalidHostName', { value: hostname });
  const servers = [mailServer, answers.nextHop].flatMap((server) =>
    server && 'host' in server ? server.host : [],
  );
  const hostWithPort = servers.find((host) => host.includes(':') && !isIP(host));
  if (hostWithPort) throw new AdminRefusal('malformed', 'setup.invalidServer', { value: hostWithPort });
  const invalidRange = [
    ...(mailServer && 'peers' in mailServer ? mailServer.peers : []),
    ...(inbound?.kind === 'filter' ? inbound.peers : []),
    ...(webmail?.kind === 'proxy' ? webmail.proxies : []),
  ].find((range) => !isRange(range));
  if (invalidRange !== undefined)
    throw new AdminRefusal('malformed', 'input.invalidRange', { value: invalidRange });
  const urls = [authority?.kind === 'own' ? authority.crlUrl : undefined, webmail?.url];
  const invalidUrl = urls.find((url) => url !== undefined && !URL.canParse(url));
  if (invalidUrl) throw new AdminRefusal('malformed', 'input.invalidUrl', { value: invalidUrl });
  if (answers.rules && answers.encryption) throw new AdminRefusal('malformed', 'setup.encryptionOrRules');
  ruleSetFromAnswers(answers); // Throws if the rules are invalid.

  return { ...answers, ...(domains && { domains: [...new Set(domains.map(parseDomainInput))] }) };
}

export function setupService(deps: SetupDeps) {
  const { settings, ledger, models } = deps;
  const stream = firstRunStream(settings.node);
  const readFirstRun = () => loadState(ledger, firstRunDecider, stream).catch(throwRefusal);
  const currentLanguage = (): Language => [...models.users.domains()][0]?.settings.language ?? 'en';
  const acceptAnswers = async (given: PartialAnswers): Promise<Answers> =>
    validateAnswers(
      await completeSections(given, (await readFirstRun()).answers, settings, currentLanguage()),
    );
  return {
    async state(): Promise<SetupState> {
      const { answers, isDeclined } = await readFirstRun();
      const { tryOut, hostname } = settings;
      const domains = listMailDomains(deps);
      const isUntouched =
        hostname === DEFAULT_SETTINGS.hostname && domains.every((domain) => domain === DEMO_DOMAIN);
      const { commonName: name, mayBeNamed } = await readCurrentCa(deps);
      const gateways = await listKnownGateways(deps).catch(throwRefusal);
      const hops = tryOut ? [] : insideHops(gateways);
      return {
        answers,
        encryption: toRuleChoices(answers),
        tryOut,
        hostname,
        domains,
        organisation: {
          name: models.pdf.getTemplate(DEFAULT_TEMPLATE, null).company,
          language: currentLanguage(),
        },
        listen: defaultListenAnswer(settings, await defaultPorts(answers)),
        hasWebmailServer: hasWorkingWebmail(deps),
        authority: { name, mayBeNamed },
        isOffered: tryOut && !isDeclined && (isUntouched || Object.keys(answers).length > 0),
        lines: hops.length > 0 ? buildMailServerCommands(answers, hops) : null,
        inside: hops.map(formatServerName).join(', ') || null,
        mxHosts: uniqueHostnames(gateways),
      };
    },
    async answer(answers: PartialAnswers, actor: Actor) {
      const command = { type: 'AnswerFirstRun', answers: await acceptAnswers(answers) } as const;
      await perform(deps, firstRunDecider, stream, command, actor);
    },
    async decline(actor: Actor) {
      await perform(deps, firstRunDecider, stream, { type: 'DeclineFirstRun' }, actor);
    },
    /**
     * Queries DNS and the servers named in `answers`, without sending mail. `partner` is an external address for
     * testing the next hop.
     */
    async check(input: {
      answers: PartialAnswers;
      partner?: string | undefined;
    }): Promise<readonly Finding[]> {
      const { answers, partner } = input;
      const request = await acceptAnswers(answers);
      const mergedAnswers = { ...(await readFirstRun()).answers, ...request };
      const ports = await defaultPorts(mergedAnswers);
      const gateways = await listKnownGateways(deps).catch(throwRefusal);
      const otherHostnames = uniqueHostnames(gateways.filter(({ name }) => name !== settings.node));
      return checkAnswers(deps, {
        request,
        allAnswers: withDefaults(mergedAnswers, settings, ports),
        httpPort: ports.http,
        otherHostnames,
        testRecipient: partner ? parseAddressInput(partner) : null,
      });
    },
    async plan(options: SetupOptions): Promise<SetupPlan> {
      const { plan, ruleSet } = await planSetup(deps, await readFirstRun(), options);
      const plannedRuleSet = ruleSet ?? models.policy.published?.book;
      const ocrFindings = plannedRuleSet ? await deps.ocr.checkRuleSet(plannedRuleSet) : [];
      return { ...plan, problems: [...plan.problems, ...ocrFindings] };
    },
    apply: async (options: SetupOptions, actor: Actor): Promise<SettingsOutcome> =>
      applyPlan(deps, await planSetup(deps, await readFirstRun(), options), actor),
    /** Submits the test message to the mail server of the sender's domain or, in demo mode, to the gateway itself. */
    async sendTestMail(input: { sender: string; recipient: string }): Promise<SentTestMail> {
      const { encryption } = (await readFirstRun()).answers;
      return sendTestMail(deps, input, encryption?.keyword === true);
    },
  };
}

function findSubmissionServer(settings: Settings, sender: string): Server | null {
  if (settings.tryOut) {
    const listener = settings.receive.listeners.find(({ zone }) => zone === 'inside');
    if (!listener) return null;
    return {
      host: isWildcard(listener.address) ? '127.0.0.1' : listener.address,
      port: listener.port,
      tls: 'none',
    };
  }
  const row = createRowFinder(settings.send.routes)(sender);
  // The default route leads outside, so the message would bypass the gateway.
  return row === null || row.domain === '*' || row.host.startsWith('mx:') ? null : row;
}

/** Sends the setup's test message. It starts at the internal mail server, like all other mail. */
async function sendTestMail(
  { settings, models }: ServiceDeps,
  input: { readonly sender: string; readonly recipient: string },
  hasKeyword: boolean,
): Promise<SentTestMail> {
  const sender = parseAddressInput(input.sender);
  const recipient = parseAddressInput(input.recipient);
  if (models.users.findDomain(sender) === null || models.users.findDomain(recipient) !== null)
    throw new AdminRefusal('not-allowed', 'setup.testDirection');
  const sinceMs = Date.now();
  const lines = [
    `From: <${sender}>`,
    `To: <${recipient}>`,
    `Subject: ${hasKeyword ? '[secure] ' : ''}Test of the mail gateway`,
    `Date: ${new Date(sinceMs).toUTCString().replace('GMT', '+0000')}`,
    `Message-ID: <${randomUUID()}@${settings.hostname}>`,
    'MIME-Version: 1.0',
    'Content-Type: text/plain; charset=us-ascii',
    '',
    'This message tests a new mail gateway. No action is needed.',
  ];
  const server = findSubmissionServer(settings, sender);
  if (!server) return { sinceMs, finding: createFinding('send-yourself', sender, 'no route matches it') };
  const refusal = await submitMessage(server, settings, { sender, recipient, lines });
  const finding =
    refusal === null
      ? createFinding('handed-over', formatServerName(server))
      : createFinding('send-yourself', sender, refusal);
  return { sinceMs, finding };
}

/** Generates the commands that make the internal mail server send all outgoing mail to the gateways. */
function buildMailServerCommands({ mailServer }: Answers, hops: readonly Hop[]): string | null {
  if (mailServer?.kind === 'postfix') return postfixCommands(hops, 'smtp_tls_security_level = may');
  return mailServer?.kind === 'exchange' ? exchangeCommands(hops) : null;
}
