/**
 * Finds the gateways on which content rules work without OCR. The findings raise no alert, because a gateway may run
 * without Tesseract on purpose, and any alert makes `sealgate status` fail.
 */

import { z } from 'zod';
import { flattenConditions } from '#domain/policy/conditions/condition.ts';
import { isEnabled, type Rule } from '#domain/policy/rules/rule.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { isDemoRule } from '#domain/policy/templates/demo-rules.ts';
import { type Alert, createAlert } from '#node/admin/server/api/alert-source.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import { definePeerRequest, peerHandler, sendRequest } from '#node/cluster/requests/gateway-requests.ts';
import type { OtherGateways } from '#node/cluster/requests/other-gateways.ts';
import { OCR_STATES, type OcrCalls, type OcrState } from '#node/formats/inspection/ocr-state.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';

interface Deps extends Pick<ServiceDeps, 'models' | 'settings'> {
  readonly protect: OcrCalls;
  readonly gateways: Pick<OtherGateways, 'queryAll'>;
  readonly peerProxy: Pick<PeerProxyClient, 'adminRequest'>;
}

export type OcrCheck = ReturnType<typeof createOcrCheck>;

const PROTECT_TIMEOUT_MS = 5000;
const OCR_STATE = definePeerRequest('ocr-state', z.object({}), z.enum(OCR_STATES).nullable());

const searchesPictures = ({ when }: Rule): boolean =>
  flattenConditions(when).some(
    (condition) =>
      'content' in condition &&
      (condition.content.in?.some((place) => place === 'body' || place === 'attachments') ?? true),
  );

/** Rules in monitor mode count. The demo's rules do not, because they match only sample addresses. */
const needsOcr = ({ rules }: RuleSet): boolean =>
  rules.some((rule) => isEnabled(rule) && !isDemoRule(rule) && searchesPictures(rule));

/** For the operators of an organisation, who do not see the cluster or its settings. */
export const withoutGateways = (findings: readonly Alert[]): Alert[] =>
  findings.length === 0 ? [] : [createAlert('amber', 'ocr-off', { context: 'organisation' })];

export function createOcrCheck({ models, settings, protect, gateways, peerProxy }: Deps) {
  /** Null if `protect` does not respond. */
  const getLocalState = (): Promise<OcrState | null> =>
    withTimeout(protect.getOcrState({}), PROTECT_TIMEOUT_MS).catch(() => null);

  /** One finding for each cause, which names its gateways. Empty if OCR works on all of them. */
  async function listFindings(): Promise<Alert[]> {
    const [localState, others] = await Promise.all([
      getLocalState(),
      gateways.queryAll((node) => sendRequest(peerProxy, node, OCR_STATE, {})),
    ]);
    const withoutOcr = [{ name: settings.node, response: localState }, ...others].filter(
      ({ response }) => response !== 'on',
    );
    return [...Map.groupBy(withoutOcr, ({ response }) => response ?? 'unknown')].map(([context, group]) =>
      createAlert('amber', 'ocr-off', { context, name: group.map(({ name }) => name).join(', ') }),
    );
  }

  return {
    listFindings,
    checkRuleSet: async (ruleSet: RuleSet): Promise<Alert[]> => (needsOcr(ruleSet) ? listFindings() : []),
    /** Null if no published rule needs OCR. */
    checkPublished: async (): Promise<Alert[] | null> =>
      [...models.policy.allPublished()].some(({ book }) => needsOcr(book)) ? listFindings() : null,
    peerHandler: peerHandler(OCR_STATE, getLocalState),
  };
}
