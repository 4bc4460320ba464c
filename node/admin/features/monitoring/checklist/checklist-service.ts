/** The go-live checklist: the state of each item across all gateways, and dismissals. */

import { z } from 'zod';
import {
  CHECKLIST_ITEMS,
  CHECKLIST_STREAM,
  type ChecklistItem,
  checklistDecider,
} from '#domain/admin/setup/checklist.ts';
import type { DrillReport } from '#domain/admin/system/drill-report.ts';
import { RECIPIENT_CHECK_FORMAT } from '#domain/policy/templates/recipient-check.ts';
import type { AlertMonitor } from '#node/admin/features/monitoring/alerts/alert-monitor.ts';
import { publishedFindings } from '#node/admin/features/monitoring/configuration/configuration-findings.ts';
import { readFailedRoutes } from '#node/admin/features/system/drill/route-check.ts';
import type { ServerList } from '#node/admin/features/system/server-certificates/server-certificates-types.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { PEER_ACTION_TIMEOUT_MS, type PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import { definePeerRequest, peerHandler, sendRequest } from '#node/cluster/requests/gateway-requests.ts';
import type { OtherGateways } from '#node/cluster/requests/other-gateways.ts';
import {
  type ChecklistProblem,
  checklistProblems,
  type GatewayFacts,
  serversWithoutHttps,
  uncheckedListeners,
} from './checklist-problems.ts';
import { findUnneededItems, type NotNeededReason } from './unneeded-items.ts';

export interface ChecklistRow {
  readonly item: ChecklistItem;
  /** An item that is done counts as done even if it was dismissed. */
  readonly state: 'open' | 'done' | 'dismissed';
  /** What is left to do; null if the item is done. */
  readonly problem: ChecklistProblem | null;
  /** Why the item does not apply to this installation, in which case its state is `done`. */
  readonly notNeeded: NotNeededReason | null;
}

export interface ChecklistDeps extends ServiceDeps {
  readonly gateways: Pick<OtherGateways, 'queryAll'>;
  readonly peerProxy: Pick<PeerProxyClient, 'adminRequest'>;
  readonly alertMonitor: Pick<AlertMonitor, 'health'>;
  servers(): Promise<ServerList>;
  latestDrill(): Promise<DrillReport | null>;
}

const names = z.array(z.string()).readonly();
const CHECKLIST_FACTS = definePeerRequest(
  'checklist-facts',
  z.object({}),
  z.object({
    withoutHttps: names,
    failingChannels: names,
    uncheckedListeners: names,
    failedRoutes: names.nullable().default(null),
  }),
);

export function createGoLiveChecklist(deps: ChecklistDeps) {
  const { models, settings, gateways, peerProxy, alertMonitor, nowMs } = deps;

  const collectLocalFacts = async (): Promise<GatewayFacts> => ({
    withoutHttps: serversWithoutHttps((await deps.servers()).rows, settings, nowMs()),
    failingChannels: models.alertChannels
      .all()
      .filter(
        (channel) =>
          alertMonitor.health(channel).failure !== null ||
          (channel.kind === 'mail' && models.users.findDomain(channel.target) === null),
      )
      .map(({ name }) => name),
    uncheckedListeners: uncheckedListeners(deps),
    failedRoutes: readFailedRoutes(deps),
  });

  const setDismissed =
    (isDismissed: boolean) =>
    async ({ item }: { readonly item: ChecklistItem }, actor: Actor): Promise<void> => {
      await perform(
        deps,
        checklistDecider,
        CHECKLIST_STREAM,
        { type: 'SetDismissed', item, isDismissed },
        actor,
      );
    };

  const service = {
    async list(): Promise<readonly ChecklistRow[]> {
      const [localFacts, responses, drill] = await Promise.all([
        collectLocalFacts(),
        gateways.queryAll((node) =>
          sendRequest(peerProxy, node, CHECKLIST_FACTS, {}, PEER_ACTION_TIMEOUT_MS),
        ),
        deps.latestDrill(),
      ]);
      const allGateways = [
        { name: settings.node, facts: localFacts },
        ...responses.map(({ name, response }) => ({ name, facts: response })),
      ];
      const findings = publishedFindings(deps);
      const facts = { models, settings, nowMs: nowMs(), gateways: allGateways, drill, findings };
      const problems = checklistProblems(facts);
      const unneeded = findUnneededItems(facts);
      const { dismissed } = models.goLive;
      const isHidden: Partial<Record<ChecklistItem, boolean>> = {
        'ca-name': !problems['ca-name'], // The setup almost always gives the CA a proper name.
        'recipient-checks': models.signIn.logFormat < RECIPIENT_CHECK_FORMAT,
      };
      return CHECKLIST_ITEMS.filter((item) => !isHidden[item]).map((item) => {
        const problem = problems[item];
        if (!problem) return { item, state: 'done', problem, notNeeded: unneeded[item] ?? null };
        return { item, state: dismissed.includes(item) ? 'dismissed' : 'open', problem, notNeeded: null };
      });
    },
    dismiss: setDismissed(true),
    restore: setDismissed(false),
  };
  return { service, peerHandlers: [peerHandler(CHECKLIST_FACTS, collectLocalFacts)] };
}
