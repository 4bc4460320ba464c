/** Which changes of settings can expose messages or passwords, and how they are shown to the approver. */

import { parse } from 'yaml';
import type { ApprovableAction } from '#domain/admin/approvals/approval-policy.ts';
import type { AdminServices } from '#node/admin/server/api/context.ts';
import { defineExposure } from '#node/admin/server/api/exposure.ts';
import { isExemptFromApproval } from '#node/platform/config/declared-settings.ts';
import type { RequestedEntry } from './settings-types.ts';

type Change = { readonly entries: readonly RequestedEntry[] };

async function previewValues({ entries }: Change, { settings }: AdminServices, side: 'before' | 'after') {
  const { difference } = await settings.preview(entries);
  return Object.fromEntries(
    difference.map((row) => [
      row.scope ? `${row.name} (${row.scope})` : row.name,
      parseYamlOrText(row[side]),
    ]),
  );
}

/** A masked password can make the text invalid YAML. */
function parseYamlOrText(yaml: string): unknown {
  try {
    return parse(yaml) ?? undefined;
  } catch {
    return yaml;
  }
}

export const settingsExposure = (action: ApprovableAction) =>
  defineExposure<Change>(action, {
    when: ({ entries }) => entries.some(({ name }) => !isExemptFromApproval(name)),
    before: (change, services) => previewValues(change, services, 'before'),
    describe: async (change, services) => ({
      settings: change.entries.map(({ name }) => name).join(', '),
      ...(await previewValues(change, services, 'after')),
    }),
  });
