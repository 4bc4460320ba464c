/** The live preview of a notice, and the form that sends it as a test. */

import { Group, SegmentedControl, Stack, Title } from '@mantine/core';
import { useDebouncedValue } from '@mantine/hooks';
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { useId, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { previewKey, trpc } from '#ui/api/query-client.ts';
import type { MailLanguage, NoticeKind, NoticeTemplate, PdfTemplate } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { actionProps, SecondaryButton } from '#ui/components/buttons.tsx';
import { TextField } from '#ui/components/fields.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { Hint, ItemTitle, LongText } from '#ui/components/text.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { HtmlPart } from './html-part.tsx';

const DEBOUNCE_MS = 400;
const VIEWS = ['html', 'dark', 'text'] as const;
type View = (typeof VIEWS)[number];

interface Sample {
  readonly domain: string;
  readonly template: NoticeTemplate;
  /** Undefined for the saved branding, so that its logo is not uploaded with every keystroke. */
  readonly branding: PdfTemplate | undefined;
  readonly language: MailLanguage;
  readonly kind: NoticeKind;
}

/** Previews the unsaved notice and reports problems with its placeholders. */
export function NoticePreview(sample: Sample) {
  const { domain, language, kind } = sample;
  const { t } = useTranslation();
  const can = useCan();
  const id = useId();
  const [view, setView] = useState<View>('html');
  const [template] = useDebouncedValue(sample.template, DEBOUNCE_MS);
  const [branding] = useDebouncedValue(sample.branding, DEBOUNCE_MS);
  const { data, error } = useQuery({
    queryKey: previewKey(trpc.notices.preview, domain, language, kind, template, branding),
    queryFn: () => api.notices.preview.mutate({ domain, language, kind, template, branding }),
    placeholderData: keepPreviousData,
    retry: false,
    gcTime: 0, // Each keystroke creates a new query.
  });
  return (
    <section aria-labelledby={id} className="sg-beside">
      <Group justify="space-between" mb="xs">
        <Title order={3} id={id}>
          {t('pdf.template.preview.title')}
        </Title>
        {kind !== 'body' && (
          <SegmentedControl
            size="xs"
            aria-label={t('branding.view.label')}
            value={view}
            onChange={(value) => setView(value as View)}
            data={VIEWS.map((value) => ({ value, label: t(`branding.view.${value}`) }))}
          />
        )}
      </Group>
      <Stack gap="sm">
        <ErrorNotice error={error} />
        {data && data.problems.length > 0 && (
          <Notice tone="warn">
            {data.problems.map(({ language: code, kind: noticeKind, problem, word: placeholder }) => (
              <div key={`${code} ${noticeKind} ${problem} ${placeholder}`}>
                {t(`notices.problem.${problem}`, {
                  word: `{${placeholder}}`,
                  notice: t(`notices.kindWord.${noticeKind}`),
                  language: t(`pdf.language.${code}`),
                })}
              </div>
            ))}
          </Notice>
        )}
        {data && (
          <div className="sg-sheet sg-sheet-text">
            {data.subject !== '' && (
              <>
                <Hint>{t('pdf.template.preview.subject')}</Hint>
                <ItemTitle mb="sm">{data.subject}</ItemTitle>
              </>
            )}
            {data.html === null || view === 'text' ? (
              <LongText style={{ whiteSpace: 'pre-wrap' }}>{data.text}</LongText>
            ) : (
              <HtmlPart html={data.html} isDark={view === 'dark'} />
            )}
          </div>
        )}
        {kind !== 'body' && can('notices.sendTest') && <TestForm {...sample} />}
      </Stack>
    </section>
  );
}

function TestForm(sample: Sample) {
  const { t } = useTranslation();
  const [to, setTo] = useState('');
  const send = useAction(() => api.notices.sendTest.mutate({ ...sample, to: to.trim() }), {
    success: t('branding.test.queued', { to }),
  });
  return (
    <>
      <Group align="end" gap="xs">
        <TextField label={t('branding.test.to')} type="email" flex="1 1 12rem" value={to} onChange={setTo} />
        <SecondaryButton {...actionProps(send)} disabled={to.trim() === ''}>
          {t('branding.test.send')}
        </SecondaryButton>
      </Group>
      <ErrorNotice error={send.error} />
    </>
  );
}
