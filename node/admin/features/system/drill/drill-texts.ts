/** The drill's texts in English, for errors and the command line. */

import type { DrillNote } from '#domain/admin/system/drill-report.ts';
import { createFormatter } from '#domain/kernel/text/message.ts';
import catalogue from '#locales/en/admin/drill.json' with { type: 'json' };
import type { RefusalText } from '#node/admin/server/api/refusal-text.ts';

export const drillText = createFormatter(catalogue.drill);

export const describeNote = ({ code, params }: DrillNote): string =>
  drillText(`note.${code}` as Parameters<typeof drillText>[0], {
    ...params,
    label: { code: `service.${params.service}` },
  });

/** Why a drill cannot start. */
export const obstacleText = (note: DrillNote): RefusalText => ({
  message: describeNote(note),
  messageCode: {
    code: `drill.note.${note.code}`,
    params: { ...note.params, label: { code: `drill.service.${note.params.service}` } },
  },
});
