/** Plans how the initial setup changes `sealgate.yaml` and the shared settings. `tryOut` is demo mode. */

import type { Answers, FirstRun } from '#domain/admin/setup/first-run.ts';
import { SHARED_SETTINGS_STREAM, sharedSettingsDecider } from '#domain/admin/setup/shared-settings.ts';
import { withSettingsErrors } from '#node/admin/features/system/settings/guarded-draft.ts';
import {
  type ChangePlan,
  planChange,
  scopeToSource,
} from '#node/admin/features/system/settings/plan-change.ts';
import { createValueLookup } from '#node/admin/features/system/settings/settings-entries.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import { applyYamlChanges } from '#node/platform/config/apply-yaml-changes.ts';
import { loadSettingsText } from '#node/platform/config/edit-settings.ts';
import { loadState } from '#node/storage/ledger/execute.ts';
import { findEditedRoutes, settingsFromAnswers } from './answer-settings.ts';
import { findKeptListeners, type Ports } from './default-answers.ts';
import type { WebmailListener } from './plan-webmail.ts';
import { type RoutesVersion, readRouteHistory, toRouteTargets } from './route-history.ts';

const END_DEMO_MODE = { path: ['tryOut'], value: false };

const withoutDemoMode = (settingsText: string): string =>
  applyYamlChanges(settingsText, [END_DEMO_MODE]) ?? settingsText;

interface SettingsContext {
  readonly domains: readonly string[];
  readonly leavesDemo: boolean;
  readonly staysInDemo: boolean;
  readonly renamesCa: boolean;
  readonly ports: Ports;
  readonly webmail: WebmailListener | null;
}

/** `editedRoutes` are the domains whose routes stay, because an operator has changed them since the answer. */
export async function planSettingsChange(
  deps: ServiceDeps,
  firstRun: FirstRun,
  answers: Answers,
  { domains, leavesDemo, staysInDemo, renamesCa, ports, webmail }: SettingsContext,
): Promise<{ change: ChangePlan; editedRoutes: string[] }> {
  const { settings } = deps;
  const text = withSettingsErrors(() => loadSettingsText(settings));
  const shared = await loadState(deps.ledger, sharedSettingsDecider, SHARED_SETTINGS_STREAM).catch(
    throwRefusal,
  );
  const lookup = createValueLookup(text, shared.values);
  const editedRoutes = await loadEditedRoutes(deps, firstRun, domains, lookup('send.routes').value);
  const changes = settingsFromAnswers(answers, {
    text: leavesDemo ? withoutDemoMode(text) : text, // Demo mode ignores the cluster's listeners, which apply once it ends.
    shared: shared.values,
    domains,
    editedRoutes,
    staysInDemo,
    renamesCa,
    keptListeners: findKeptListeners(answers, settings, ports),
    httpPort: ports.http,
    webmail,
  });
  if (leavesDemo) changes.push(END_DEMO_MODE);
  const change = planChange(settings, shared, scopeToSource(changes, lookup, shared, settings));
  return { change, editedRoutes };
}

async function loadEditedRoutes(
  { ledger, settings }: ServiceDeps,
  firstRun: FirstRun,
  domains: readonly string[],
  savedRoutes: unknown,
): Promise<string[]> {
  if (settings.tryOut) return [];
  const gateway = { node: settings.node, site: settings.cluster.site };
  const history = await readRouteHistory(ledger, gateway).catch(throwRefusal);
  // An edit of the file is not in the audit log until the gateway loads it.
  const running: RoutesVersion = { atMs: Date.now(), routes: settings.send.routes };
  return findEditedRoutes(toRouteTargets(savedRoutes), firstRun, domains, [...history, running]);
}
