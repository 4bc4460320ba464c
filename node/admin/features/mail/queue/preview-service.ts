/** Previews of quarantined messages. The gateway that has a message records its preview. */

import { previewSetting } from '#domain/admin/settings/log-settings.ts';
import type { MessagePreview } from '#domain/mail/quarantine/message-preview.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { refusalText } from '#node/admin/server/api/refusal-text.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import { loadSetting } from '#node/storage/ledger/execute.ts';
import { previewProblem, withUnreachableGateways } from './local-queue.ts';
import { quarantineQuerySchema } from './queue-protocol.ts';
import type { QuarantineRow, QueueService } from './queue-types.ts';

interface PreviewTarget {
  /** The full ID: an abbreviation could come to mean another message between the approval and its use. */
  readonly holdId: string;
  /** Restricts the request to this organisation's messages. */
  readonly organisation?: string;
}

export function createPreviewService(
  deps: ServiceDeps & { readonly queue: Pick<QueueService, 'listQuarantinedEverywhere' | 'preview'> },
) {
  /** Refuses unless the message can be previewed, so that nobody approves or records a preview that must fail. */
  async function resolveTarget({ holdId, organisation }: PreviewTarget): Promise<QuarantineRow> {
    if (!(await loadSetting(deps.ledger, previewSetting).catch(throwRefusal)))
      throw new AdminRefusal('not-allowed', 'quarantine.previewsOff');
    const query = quarantineQuerySchema.parse({ search: holdId, ...(organisation && { organisation }) });
    const { rows, silent: unreachable } = await deps.queue.listQuarantinedEverywhere(query);
    const row = rows.find(
      (item) => item.holdId === holdId && (organisation ?? item.organisation) === item.organisation,
    );
    if (!row)
      throw new AdminRefusal(
        'unknown',
        withUnreachableGateways(refusalText('quarantine.notFound'), unreachable),
      );
    const problem = previewProblem(row);
    if (problem) throw problem;
    return row;
  }

  return {
    resolveTarget,
    async show(request: PreviewTarget, actor: Actor): Promise<MessagePreview> {
      return deps.queue.preview((await resolveTarget(request)).holdId, actor);
    },
  };
}
