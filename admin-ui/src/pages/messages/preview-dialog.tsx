/** Asks for a reason, then shows a quarantined message as plain text. The content is dropped when the dialog closes. */
import { Button, DataList, Group, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { MessagePreview, QuarantineRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { Dialog } from '#ui/components/dialog.tsx';
import { dialogTexts, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatBytes } from '#ui/components/format.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { Caption, DataListEntry, Hint, LongText, RowTitle } from '#ui/components/text.tsx';
import './preview.css';

const MAIN_FIELD = /^(?:from|to|cc|bcc|date|subject)$/i;
const INDENT_REM = 0.75;
const INDENT_DEPTH_MAX = 3;

/** Render `dialog` outside the rows, so that it stays open when the list changes. */
export function usePreview() {
  const isAllowed = useCan()('queue.preview');
  const { data } = useQuery(trpc.queue.previewSettings.queryOptions(undefined, { enabled: isAllowed }));
  const [row, setRow] = useState<QuarantineRow | null>(null);
  return {
    isAvailable: ({ kind }: QuarantineRow): boolean =>
      isAllowed && data?.enabled === true && kind !== 'damaged',
    open: setRow,
    dialog: row && <PreviewDialog key={row.holdId} row={row} onClose={() => setRow(null)} />,
  };
}

function PreviewDialog({ row, onClose }: { row: QuarantineRow; onClose(): void }) {
  const { t } = useTranslation();
  const [preview, setPreview] = useState<MessagePreview | null>(null);
  if (preview === null)
    return (
      <ReasonDialog
        {...dialogTexts(t, 'preview.ask')}
        staysOpen
        onConfirm={async (reason) =>
          setPreview(await api.queue.preview.mutate({ holdId: row.holdId, reason }))
        }
        onClose={onClose}
      >
        <LongText>
          {row.sender || '<>'} → {row.recipients.join(', ')}
        </LongText>
      </ReasonDialog>
    );
  return (
    <Dialog opened size="xl" title={t('preview.title')} onClose={onClose}>
      <Stack gap="md">
        <Hint>{t('preview.lead')}</Hint>
        {preview.isDecrypted && <Notice tone="calm">{t('preview.decrypted')}</Notice>}
        <Fields fields={preview.fields.filter(({ name }) => MAIN_FIELD.test(name))} />
        {preview.fields.length > 0 && (
          <details className="sg-details">
            <summary>{t('preview.allFields')}</summary>
            <Fields fields={preview.fields} />
          </details>
        )}
        {preview.parts.map((part, index) => (
          // biome-ignore lint/suspicious/noArrayIndexKey: parts have no id and never change.
          <Part key={index} part={part} />
        ))}
        {preview.isCut && <Notice tone="warn">{t('preview.cut')}</Notice>}
        <Group justify="flex-end">
          <Button onClick={onClose}>{t('close')}</Button>
        </Group>
      </Stack>
    </Dialog>
  );
}

function Fields({ fields }: Pick<MessagePreview, 'fields'>) {
  return (
    <DataList labelWidth={90} className="sg-preview-fields" translate="no">
      {fields.map(({ name, value }, index) => (
        // biome-ignore lint/suspicious/noArrayIndexKey: fields can repeat and never change.
        <DataListEntry key={index} label={name}>
          {value}
        </DataListEntry>
      ))}
    </DataList>
  );
}

function Part({ part }: { part: MessagePreview['parts'][number] }) {
  const { t } = useTranslation();
  const label = t(`preview.kind.${part.kind}`);
  const title = part.name === '' ? label : `${label}: ${part.name}`;
  return (
    <Stack gap={4} ms={`${Math.min(part.depth, INDENT_DEPTH_MAX) * INDENT_REM}rem`}>
      <div translate="no">
        <RowTitle long>{title}</RowTitle>
        <Caption long>
          {part.type} · {formatBytes(part.sizeBytes)}
        </Caption>
      </div>
      {part.unreadable.map((cause) => (
        <Notice key={cause} tone="warn">
          {t(`preview.unreadable.${cause}`)}
        </Notice>
      ))}
      {part.text !== '' && (
        // `translate` keeps the browser from sending the text to a translation service.
        // biome-ignore lint/a11y/noNoninteractiveTabindex: the text scrolls, which the keyboard must be able to do.
        <section className="sg-preview-text" aria-label={title} tabIndex={0} dir="auto" translate="no">
          {part.text}
        </section>
      )}
      {part.text === '' && part.unreadable.length === 0 && <Hint>{t('preview.empty')}</Hint>}
      {part.isCut && <Notice tone="warn">{t('preview.textCut')}</Notice>}
    </Stack>
  );
}
