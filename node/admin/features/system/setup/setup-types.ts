/** The initial setup in the admin API: saved answers, their tests, the resulting plan and a test message. */

import type { Answers } from '#domain/admin/setup/first-run.ts';
import type { Language } from '#domain/kernel/language.ts';
import type { RecipientCheckChoice } from '#domain/policy/templates/recipient-check.ts';
import type { RuleChoices } from '#domain/policy/templates/rule-set-choices.ts';
import type { RuleSetTemplate } from '#domain/policy/templates/template-names.ts';
import type { RuleSetFinding } from '#node/admin/features/monitoring/configuration/configuration-findings.ts';
import type { ScopedChange } from '#node/admin/features/system/settings/settings-types.ts';
import type { Finding } from './findings.ts';

export interface SetupState {
  readonly answers: Answers;
  /** The answer about encryption, also if it was given as a template in `answers.rules`. Null if there is none. */
  readonly encryption: RuleChoices | null;
  /** What applies if `encryption.checkRecipients` is not given. */
  readonly checkRecipients: RecipientCheckChoice;
  /** Whether to offer the setup: in demo mode, unless it was declined or the gateway was configured another way. */
  readonly isOffered: boolean;
  /** Whether the gateway runs in demo mode. */
  readonly tryOut: boolean;
  /** The gateway's current host name. */
  readonly hostname: string;
  readonly domains: readonly string[];
  /** The name in the default branding, which may be empty, and the language of the first mail domain. */
  readonly organisation: { readonly name: string; readonly language: Language };
  /** The answer, or the current setting if that is newer. */
  readonly responsiblePersons: readonly string[];
  /** What applies if the answer `listen` is not given. */
  readonly listen: NonNullable<Answers['listen']>;
  /** Webmail is already set up for real recipients, so the answer `webmail` is not needed. */
  readonly hasWebmailServer: boolean;
  /** `mayBeNamed`: it is the demo's CA or has an example name, and the setup can replace it. */
  readonly authority: { readonly name: string; readonly mayBeNamed: boolean };
  /**
   * The commands that make the internal mail server send to the gateway. Null in demo mode, and for servers other than
   * Postfix and Exchange.
   */
  readonly lines: string | null;
  /** The `host:port` that the internal mail server sends to; in a cluster, one for each gateway, separated by commas. */
  readonly inside: string | null;
  /** The host names of all gateways. */
  readonly mxHosts: readonly string[];
}

export interface SetupOptions {
  /** Whether to end demo mode. */
  readonly leaveTryOut: boolean;
  /** Replaces a CA with an example name even if somebody may rely on it. */
  readonly replaceCa?: boolean | undefined;
}

export interface SetupPlan {
  /** Whether demo mode ends. */
  readonly leavesTryOut: boolean;
  readonly settings: readonly ScopedChange[];
  readonly addedDomains: readonly string[];
  /** The demo domain, if it is removed. */
  readonly removedDomains: readonly string[];
  /** The sample users who are removed with their keys. */
  readonly removedUsers: readonly string[];
  /** The external addresses whose sample keys are removed. */
  readonly removedPartners: readonly string[];
  /** The addresses whose demo webmail accounts are erased. */
  readonly removedAccounts: readonly string[];
  /** The demo rules are removed from a rule set that otherwise stays. */
  readonly removesDemoRules: boolean;
  /** The demo's webmail servers. */
  readonly removedServers: readonly string[];
  /** The name that external users will see, if it changes. */
  readonly company: string | null;
  /** The mail domains whose language changes. */
  readonly language: { readonly language: Language; readonly domains: readonly string[] } | null;
  /** Who becomes responsible for mail without an internal author; null if that stays as it is. */
  readonly responsiblePersons: readonly string[] | null;
  /** Whether SPF, DKIM and DMARC checks of incoming mail are turned on or off; null if they stay as they are. */
  readonly inboundChecks: boolean | null;
  /** The change of webmail's public URL, if any. */
  readonly webmailUrl: { readonly before: string | null; readonly after: string | null } | null;
  /** The ACME order for webmail's certificate, if one is placed. */
  readonly webmailCertificate: {
    readonly directory: string;
    readonly name: string;
    readonly challengePort: number;
  } | null;
  /** Name of the CA that replaces the current one. */
  readonly authority: string | null;
  /** The CRL URL in that CA's certificates. */
  readonly crlUrl: string | null;
  /** The template that replaces the published rules. */
  readonly book: RuleSetTemplate | null;
  /** The choices whose rules replace the published ones. */
  readonly encryption: RuleChoices | null;
  /** What the new rules do with a doubtful message without a key or verified TLS. Null if no precautionary rule will apply. */
  readonly weakEvidence: NonNullable<RuleChoices['weakEvidence']> | null;
  /** When the new rules ask the sender about a recipient. Null if the published rules stay. */
  readonly checkRecipients: RecipientCheckChoice | null;
  /** What is missing or will not work. */
  readonly findings: readonly Finding[];
  /** The result of the configuration check for the planned state. It does not keep the plan from being applied. */
  readonly problems: readonly RuleSetFinding[];
}

export interface SentTestMail {
  /** The start time for a search for this message, or for one that the operator sends instead. */
  readonly sinceMs: number;
  readonly finding: Finding;
}
