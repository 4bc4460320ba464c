/** A further admin server with the given services, for tests of several gateways on one event log. */

import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import { createDisclosureRecorder } from '#node/admin/audit/record-disclosure.ts';
import { createGuardService } from '#node/admin/features/access/approvals/guard-service.ts';
import type { SessionDeps } from '#node/admin/features/access/operators/sessions.ts';
import { scopedServices } from '#node/admin/features/access/organisations/scoped-services.ts';
import { createRolesService } from '#node/admin/features/access/roles/roles-service.ts';
import type { AdminServices } from '#node/admin/server/api/context.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { startWebServer, type WebDeps, type WebServer } from '#node/admin/server/web-server.ts';
import { dataLayout, type Layout } from '#node/platform/config/layout.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';

export async function serveServices(
  parts: ServiceDeps,
  given: Partial<AdminServices>,
  signIn: SessionDeps,
  watchChange?: WebDeps['watchChange'],
): Promise<WebServer & { readonly layout: Layout }> {
  const data = await mkdtemp(join(parts.layout.root, 'web-'));
  const settings = settingsSchema.parse({ data, web: { port: 0 } });
  const services = {
    guard: createGuardService(parts),
    roles: createRolesService(parts),
    disclose: createDisclosureRecorder(parts, () => null),
    mailbox: null,
    ...given,
  } as AdminServices;
  const forOrganisation: WebDeps['forOrganisation'] = (name) =>
    scopedServices(services, parts, async () => [])(name);
  const layout = dataLayout(data);
  const server = await startWebServer({ settings, layout, log: parts.log }, {
    services,
    signIn,
    forOrganisation,
    watchChange,
  } as WebDeps);
  return { ...server, layout };
}
