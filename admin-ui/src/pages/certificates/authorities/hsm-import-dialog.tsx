/** Moves existing keys into the HSM, or erases their sealed copies. Previews the selection first. */

import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { invalidate, trpc } from '#ui/api/query-client.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { dialogTexts, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { BodyText, Problems } from '#ui/components/text.tsx';
import { toast } from '#ui/components/toast.tsx';
import { noteText } from '../note-text.ts';
import { useKeySelection } from './hsm-key-selection.tsx';

const KEYS_PER_BATCH = 10;
const PROBLEMS_SHOWN = 10;
const KEY_ID_CHARS_SHOWN = 8;

type Step = 'import' | 'erase';
type PlanRows = Awaited<ReturnType<typeof api.residentKeys.plan.query>>;

const formatProblems = (rows: PlanRows, t: TFunction): string[] =>
  rows.flatMap(({ keyId, owner, problem, problemCode }) =>
    problem === null
      ? []
      : `${owner} (${keyId.slice(0, KEY_ID_CHARS_SHOWN)}): ${noteText({ note: problem, noteCode: problemCode }, t)}`,
  );

/** `isHidden` hides only the button, so that an open dialog can finish. */
export function HsmImportButton({ step, isHidden = false }: { step: Step; isHidden?: boolean }) {
  const { t } = useTranslation();
  const [opened, setOpened] = useState(false);
  return (
    <>
      {!isHidden && (
        <SecondaryButton onClick={() => setOpened(true)}>{t(`residentKeys.${step}.title`)}</SecondaryButton>
      )}
      {opened && <ImportDialog step={step} onClose={() => setOpened(false)} />}
    </>
  );
}

function ImportDialog({ step, onClose }: { step: Step; onClose(): void }) {
  const { t } = useTranslation();
  const { selector, fields } = useKeySelection();
  const [failures, setFailures] = useState<string[]>([]);
  const plan = useQuery(
    trpc.residentKeys.plan.queryOptions(
      { step, select: [selector] },
      { enabled: selector !== '', retry: false },
    ),
  );
  const rows = plan.data ?? [];
  const readyKeyIds = rows.filter(({ problem }) => problem === null).map(({ keyId }) => keyId);

  const run = async (reason: string): Promise<void> => {
    const { mutate } = step === 'import' ? api.residentKeys.importKeys : api.residentKeys.eraseCopies;
    const failed: string[] = [];
    try {
      for (let start = 0; start < readyKeyIds.length; start += KEYS_PER_BATCH) {
        const results = await mutate({ keyIds: readyKeyIds.slice(start, start + KEYS_PER_BATCH), reason });
        failed.push(...formatProblems(results, t));
      }
    } finally {
      await invalidate(trpc.residentKeys);
    }
    const summary = t(`residentKeys.${step}.done`, {
      done: readyKeyIds.length - failed.length,
      of: rows.length,
    });
    if (failed.length > 0) return setFailures([summary, ...failed.slice(0, PROBLEMS_SHOWN)]);
    toast(summary);
    onClose();
  };
  return (
    <ReasonDialog
      {...dialogTexts(t, `residentKeys.${step}`)}
      dangerous
      staysOpen
      blocked={readyKeyIds.length === 0}
      onClose={onClose}
      onConfirm={run}
    >
      {fields}
      {plan.data && (
        <BodyText>
          {t('residentKeys.ready', { ready: readyKeyIds.length, skipped: rows.length - readyKeyIds.length })}
        </BodyText>
      )}
      <Problems problems={[...new Set([...failures, ...formatProblems(rows, t).slice(0, PROBLEMS_SHOWN)])]} />
      <ErrorNotice error={plan.error} />
    </ReasonDialog>
  );
}
