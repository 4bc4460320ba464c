/** The part of the gateway's settings that the pipeline's workers get. */

import type { MailContext } from '#node/mail/context/context.ts';
import type { PipelineSettings } from '#node/mail/pipeline/contracts/ports.ts';

/** The share of a message's time limit that scanning may use. */
const SCAN_TIMEOUT_SHARE = 0.75;

export function toPipelineSettings(
  { settings, layout, node, hostname }: Pick<MailContext, 'settings' | 'layout' | 'node' | 'hostname'>,
  recordsDecisions: boolean,
): PipelineSettings {
  return {
    layout,
    node,
    hostname,
    upstreamGatewayListeners: settings.receive.listeners.flatMap(({ name, afterGateway }) =>
      afterGateway ? [name] : [],
    ),
    isRendererEnabled: settings.render !== undefined,
    extensions: settings.extensions,
    timeZone: settings.timeZone,
    hidesInternalHosts: settings.protect.hideInternalHosts,
    tlsFallbackIgnoresPolicy: settings.send.tlsFallbackIgnoresPolicy,
    decryptAddress: settings.protect.decryptAddress,
    scanning: {
      scanners: settings.scan.scanners,
      timeoutMs: settings.protect.mailTimeoutMs * SCAN_TIMEOUT_SHARE,
    },
    recordsDecisions,
    lookups: { waitMs: settings.protect.lookupWaitMs, onFailure: settings.protect.onLookupFailure },
  };
}
