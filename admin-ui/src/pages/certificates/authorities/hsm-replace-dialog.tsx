/** Replaces the HSM keys that are lost or cannot be copied to another token. Previews the selection first. */

import { Group } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { invalidate, trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { TextField } from '#ui/components/fields.tsx';
import { dialogTexts, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { BodyText, LongText } from '#ui/components/text.tsx';
import { toast } from '#ui/components/toast.tsx';
import { DkimRecord } from '../../mail-flow/dkim/dkim-record.tsx';
import { noteText } from '../note-text.ts';

const OWNERS_PER_BATCH = 4;
const OWNERS_SHOWN = 3;

type Row = Awaited<ReturnType<typeof api.residentKeys.planReplacement.query>>[number];

const DONE_OUTCOMES: readonly Row['outcome'][] = ['replaced', 'retired', 'unneeded'];

interface Report {
  readonly summary: string;
  readonly isComplete: boolean;
  readonly rows: readonly Row[];
  /** All messages that were quarantined because of a lost key have been released. */
  readonly isQuarantineReleased: boolean;
}

/** Replaces the notes that recommend a CLI command for something that the dialog's own field can do. */
const DIALOG_NOTES: Readonly<Record<string, string>> = {
  'keyNote.rootNotNamed': 'residentKeys.replace.rootNotNamed',
  'keyNote.issuerLost': 'residentKeys.replace.issuerLost',
};

function formatNote({ note, noteCode }: Row, t: TFunction): string {
  const code = noteCode && { ...noteCode, code: DIALOG_NOTES[noteCode.code] ?? noteCode.code };
  return noteText({ note, noteCode: code }, t);
}

/** Lists each distinct note once, preceded by the first few owners that it applies to. */
function formatNotes(rows: readonly Row[], t: TFunction): string[] {
  const owners = new Map<string, Set<string>>();
  for (const row of rows.filter(({ note }) => note !== '')) {
    const text = formatNote(row, t);
    owners.set(text, (owners.get(text) ?? new Set<string>()).add(row.owner));
  }
  return [...owners].map(([text, names]) => {
    const shown = [...names].slice(0, OWNERS_SHOWN).join(', ');
    return `${shown}${names.size > OWNERS_SHOWN ? ', …' : ''}: ${text}`;
  });
}

/** Keeps the keys of one owner in the same call. */
async function replaceInBatches(
  planned: readonly Row[],
  reason: string,
): Promise<{ results: Row[]; isQuarantineReleased: boolean }> {
  const owners = [...new Set(planned.map(({ owner }) => owner))];
  const results: Row[] = [];
  let isQuarantineReleased = true;
  try {
    while (owners.length > 0) {
      const batch = owners.splice(0, OWNERS_PER_BATCH);
      const keyIds = planned.filter(({ owner }) => batch.includes(owner)).map(({ keyId }) => keyId);
      const response = await api.residentKeys.replace.mutate({ keyIds, reason });
      results.push(...response.rows);
      isQuarantineReleased = response.quarantine.isComplete;
      if (response.isStopped) break;
    }
  } finally {
    await invalidate(trpc.residentKeys, trpc.authorities, trpc.status);
  }
  return { results, isQuarantineReleased };
}

export function HsmReplaceButton() {
  const { t } = useTranslation();
  const can = useCan();
  const [opened, setOpened] = useState(false);
  if (!can('residentKeys.replace')) return null;
  return (
    <Group mt="sm">
      <SecondaryButton onClick={() => setOpened(true)}>{t('residentKeys.replace.title')}</SecondaryButton>
      {opened && <ReplaceDialog onClose={() => setOpened(false)} />}
    </Group>
  );
}

function ReplaceDialog({ onClose }: { onClose(): void }) {
  const { t } = useTranslation();
  const [name, setName] = useState('');
  const [report, setReport] = useState<Report | null>(null);
  const select = name.trim() === '' ? [] : [name.trim()];
  const plan = useQuery(trpc.residentKeys.planReplacement.queryOptions({ select }, { retry: false }));
  const rows = plan.data ?? [];
  const planned = rows.filter(({ outcome }) => outcome === 'planned');
  const reportedNotes = formatNotes(report?.rows ?? [], t);
  const planNotes = formatNotes(rows, t).filter((note) => !reportedNotes.includes(note));

  const run = async (reason: string): Promise<void> => {
    const { results, isQuarantineReleased } = await replaceInBatches(planned, reason);
    const done = results.filter(({ outcome }) => DONE_OUTCOMES.includes(outcome)).length;
    const summary = t('residentKeys.replace.done', { done, of: rows.length });
    const isComplete = done === rows.length;
    if (!isComplete || !isQuarantineReleased || results.some(({ note }) => note !== ''))
      return setReport({ summary, isComplete, rows: results, isQuarantineReleased });
    toast(summary);
    onClose();
  };
  return (
    <ReasonDialog
      {...dialogTexts(t, 'residentKeys.replace')}
      dangerous
      staysOpen
      blocked={planned.length === 0}
      onClose={onClose}
      onConfirm={run}
    >
      {report && <ReplacementReport report={report} />}
      <TextField label={t('residentKeys.name')} value={name} onChange={setName} />
      {plan.data && (
        <BodyText>
          {t('residentKeys.ready', { ready: planned.length, skipped: rows.length - planned.length })}
        </BodyText>
      )}
      {planNotes.map((note) => (
        <LongText key={note}>{note}</LongText>
      ))}
      <ErrorNotice error={plan.error} />
    </ReasonDialog>
  );
}

function ReplacementReport({ report }: { report: Report }) {
  const { t } = useTranslation();
  const { summary, isComplete, rows, isQuarantineReleased } = report;
  const failed = rows.filter(({ outcome }) => outcome === 'failed');
  const others = rows.filter(({ outcome }) => outcome !== 'failed');
  // The keys of one domain share their records.
  const records = new Map(rows.flatMap((row) => row.records ?? []).map((record) => [record.name, record]));
  return (
    <>
      <Notice tone={isComplete ? 'good' : 'warn'}>{summary}</Notice>
      {formatNotes(failed, t).map((note) => (
        <Notice key={note} tone="bad">
          {note}
        </Notice>
      ))}
      {!isQuarantineReleased && <Notice tone="warn">{t('residentKeys.replace.quarantined')}</Notice>}
      {formatNotes(others, t).map((note) => (
        <LongText key={note}>{note}</LongText>
      ))}
      {[...records.values()].map((record) => (
        <DkimRecord key={record.name} record={record} />
      ))}
    </>
  );
}
