/** Where the mail add-in can be downloaded, and what keeps it from working. */

import type { AddInProblem } from '#domain/admin/configuration-check/configuration-check.ts';
import { checkAddIn } from '#node/admin/features/monitoring/configuration/configuration-findings.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { OUTLOOK_MANIFEST, THUNDERBIRD_EXTENSION } from '#node/partners/add-in/add-in-url.ts';

export interface AddInStatus {
  /** Null while the add-in is not offered. */
  readonly downloads: { readonly outlook: string; readonly thunderbird: string } | null;
  /** The first thing that keeps mail clients from using the add-in, as far as this gateway can tell. */
  readonly problem: AddInProblem | null;
}

export function addInService(deps: Pick<ServiceDeps, 'models' | 'settings'>) {
  return {
    status(): AddInStatus {
      const { url, problem } = checkAddIn(deps);
      if (url === null || problem === 'off' || problem === 'logFormat') return { downloads: null, problem };
      return {
        downloads: { outlook: url + OUTLOOK_MANIFEST, thunderbird: url + THUNDERBIRD_EXTENSION },
        problem,
      };
    },
  };
}
