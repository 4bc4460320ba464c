/** Where the mail add-in can be downloaded, and what keeps it from working. */

import type { AddInAccessProblem } from '#domain/admin/configuration-check/configuration-check.ts';
import { ignoresSecureCommand } from '#domain/admin/configuration-check/rule-needs.ts';
import { domainsUsingRuleSet } from '#node/admin/features/monitoring/configuration/configuration-findings.ts';
import { checkAddIn } from '#node/admin/features/monitoring/configuration/server-problems.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { OUTLOOK_MANIFEST, THUNDERBIRD_EXTENSION } from '#node/partners/add-in/add-in-url.ts';
import { listListeningPorts } from '#node/platform/config/listening-ports.ts';
import { publicName } from '#node/platform/service-address/gateway-names.ts';
import type { ReadModels } from '#projections/read-models.ts';

type Deps = Pick<ServiceDeps, 'models' | 'settings'>;

const PORTAL_PORT = 8443;

/** `noRule`: the published rules do not encrypt for the command `secure`. */
export type AddInProblem = AddInAccessProblem | 'noRule';

/** With these problems, the URLs would lead nowhere or to another server. */
const NOT_SERVED: readonly AddInProblem[] = ['off', 'logFormat', 'webmailUrl'];

export interface AddInStatus {
  /** Null while the add-in is not offered. `page` is the download page for users. */
  readonly downloads: {
    readonly page: string;
    readonly outlook: string;
    readonly thunderbird: string;
  } | null;
  /** Everything that keeps the add-in from working, as far as this gateway can tell. */
  readonly problems: readonly AddInProblem[];
  /** A value for the setting `portal` and a portal URL that need no new host name. */
  readonly suggestion: { readonly portal: string; readonly url: string };
}

export function addInService(deps: Deps) {
  return {
    status(): AddInStatus {
      const { url, problems: accessProblems } = checkAddIn(deps);
      const problems: AddInProblem[] = [...accessProblems];
      if (lacksSecureRule(deps.models)) problems.push('noRule');
      const isServed = url !== null && !problems.some((problem) => NOT_SERVED.includes(problem));
      return {
        downloads: isServed
          ? { page: url, outlook: url + OUTLOOK_MANIFEST, thunderbird: url + THUNDERBIRD_EXTENSION }
          : null,
        problems,
        suggestion: suggestPortal(deps),
      };
    },
  };
}

function lacksSecureRule(models: ReadModels): boolean {
  const ruleSets = models.organisations.names().map((name) => models.policy.getEffective(name));
  return [...new Map(ruleSets.map((ruleSet) => [ruleSet?.owner, ruleSet])).values()].some(
    (ruleSet) => !ruleSet || ignoresSecureCommand(ruleSet.book, domainsUsingRuleSet(models, ruleSet.owner)),
  );
}

function suggestPortal({ models, settings }: Deps): AddInStatus['suggestion'] {
  const usedPorts = listListeningPorts(settings).map(({ port }) => port);
  let freePort = PORTAL_PORT;
  while (usedPorts.includes(freePort)) freePort += 1;
  const port = settings.portal?.port ?? freePort;
  const hasOwnWebmail = settings.webmail?.builtIn === true && !settings.webmail.behindTls;
  const webmailUrl = hasOwnWebmail ? URL.parse(models.webmail.policy.url ?? '') : null;
  return {
    portal: settings.tryOut ? `{port: ${port}}` : `{address: 0.0.0.0, port: ${port}}`,
    url: `https://${webmailUrl?.hostname ?? publicName(settings)}:${port}`,
  };
}
