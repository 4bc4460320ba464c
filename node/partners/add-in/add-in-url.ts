/** Whether the mail add-in is offered, and at which URL. */

import { getPortalUrl } from '#node/partners/page-kit/branding.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { ReadModels } from '#projections/read-models.ts';

/** A gateway that cannot read this log format ignores the add-in's header field, and would send the message unencrypted. */
const ADD_IN_LOG_FORMAT = 5;

export const OUTLOOK_MANIFEST = 'outlook.xml';
export const THUNDERBIRD_EXTENSION = 'sealgate.xpi';

export const isAddInSupported = ({ signIn }: Pick<ReadModels, 'signIn'>): boolean =>
  signIn.logFormat >= ADD_IN_LOG_FORMAT;

/** Ends with a slash. With `domain`, that mail domain's own portal URL applies. Null if the portal has no URL. */
export function getAddInUrl(
  models: Pick<ReadModels, 'users' | 'pdf'>,
  { portal }: Pick<Settings, 'portal'>,
  domain?: string,
): string | null {
  const configured = domain === undefined ? models.pdf.policy.portalUrl : getPortalUrl(models, domain);
  const portalUrl = configured ?? findLocalUrl(portal);
  return portalUrl && (URL.parse(`${portalUrl.replace(/\/+$/, '')}/add-in/`)?.href ?? null);
}

/** A portal URL must use HTTPS. Without one, a mail client on the gateway's own machine can still try the add-in. */
function findLocalUrl(portal: Settings['portal']): string | null {
  if (portal?.address !== '127.0.0.1' || portal.behindTls || portal.tlsCertificate !== undefined) return null;
  return `http://127.0.0.1:${portal.port}`;
}
