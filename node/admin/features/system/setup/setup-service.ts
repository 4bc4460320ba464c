/** The initial setup: its answers, their tests and plan, and the test message. */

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
import { findUploadLimit, webmailUploadLimit } from '#node/admin/features/system/settings/upload-limit.ts';
import { parseAddressInput } from '#node/admin/features/users/users/parse-address.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { perform } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import { DEMO_DOMAIN } from '#node/mail/bootstrap/initial-state.ts';
import { loadState } from '#node/storage/ledger/execute.ts';
import { type ApplyPlanDeps, applyPlan } from './apply-plan.ts';
import { type CheckDeps, checkAnswers } from './check-answers.ts';
import {
  completeSections,
  DEFAULT_SETTINGS,
  defaultListenAnswer,
  defaultPorts,
  withDefaults,
} from './default-answers.ts';
import type { Finding } from './findings.ts';
import { readCurrentCa } from './plan-ca.ts';
import { findAnsweredPersons } from './plan-responsible.ts';
import { findDefaultRecipientCheck } from './plan-rules.ts';
import { hasWorkingWebmail } from './plan-webmail.ts';
import { formatServerName } from './probe-server.ts';
import { sendTestMail } from './send-test-mail.ts';
import { listMailDomains, planSetup } from './setup-plan.ts';
import type { SentTestMail, SetupOptions, SetupPlan, SetupState } from './setup-types.ts';
import { requireInternalPersons, validateAnswers } from './validate-answers.ts';

type SetupDeps = ApplyPlanDeps & CheckDeps & GatewaysDeps & { readonly ocr: Pick<OcrCheck, 'checkRuleSet'> };

export function setupService(deps: SetupDeps) {
  const { settings, ledger, models } = deps;
  const stream = firstRunStream(settings.node);
  const readFirstRun = () => loadState(ledger, firstRunDecider, stream).catch(throwRefusal);
  const currentLanguage = (): Language => [...models.users.domains()][0]?.settings.language ?? 'en';
  async function acceptAnswers(given: PartialAnswers): Promise<Answers> {
    const { answers: saved } = await readFirstRun();
    const answers = validateAnswers(await completeSections(given, saved, settings, currentLanguage()));
    const keptDomains = listMailDomains(deps).filter((domain) => !settings.tryOut || domain !== DEMO_DOMAIN);
    const answeredDomains = answers.domains ?? saved.domains ?? [];
    // Other domains must still fit the persons who were named earlier.
    const { responsiblePersons } = answers.domains ? { ...saved, ...answers } : answers;
    requireInternalPersons(responsiblePersons ?? [], [...keptDomains, ...answeredDomains]);
    return answers;
  }
  return {
    async state(): Promise<SetupState> {
      const firstRun = await readFirstRun();
      const { answers, isDeclined } = firstRun;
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
        checkRecipients: findDefaultRecipientCheck(deps),
        tryOut,
        hostname,
        domains,
        organisation: {
          name: models.pdf.getTemplate(DEFAULT_TEMPLATE, null).company,
          language: currentLanguage(),
        },
        responsiblePersons: findAnsweredPersons(deps, firstRun),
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
        uploadBytesMax: findUploadLimit(deps) ?? webmailUploadLimit(deps),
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
      return sendTestMail(deps, input, { hasKeyword: encryption?.keyword === true });
    },
  };
}

/** Generates the commands that make the internal mail server send all outgoing mail to the gateways. */
function buildMailServerCommands({ mailServer }: Answers, hops: readonly Hop[]): string | null {
  if (mailServer?.kind === 'postfix') return postfixCommands(hops, 'smtp_tls_security_level = may');
  return mailServer?.kind === 'exchange' ? exchangeCommands(hops) : null;
}
