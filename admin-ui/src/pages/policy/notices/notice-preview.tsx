/** The notice as people will read it, before it is saved, and what is wrong with its words in braces. */
import { Stack, Title } from '@mantine/core';
import { useDebouncedValue } from '@mantine/hooks';
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { useId } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { NoticeKind, NoticeTemplate } from '../../../api/types.ts';
import { Notice } from '../../../components/notice.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { Hint, ItemTitle, LongText } from '../../../components/text.tsx';

const DEBOUNCE_MS = 400;

interface NoticePreviewProps {
  readonly domain: string;
  readonly template: NoticeTemplate;
  readonly language: keyof NoticeTemplate;
  readonly kind: NoticeKind;
}

export function NoticePreview({ domain, template, language, kind }: NoticePreviewProps) {
  const { t } = useTranslation();
  const id = useId();
  const [settled] = useDebouncedValue(template, DEBOUNCE_MS);
  const query = useQuery({
    queryKey: ['notices', 'preview', domain, language, kind, settled],
    queryFn: () => api.notices.preview.mutate({ domain, language, kind, template: settled }),
    placeholderData: keepPreviousData,
    gcTime: 0, // Each keystroke makes another one.
  });
  return (
    <section aria-labelledby={id} className="sg-beside">
      <Title order={3} id={id} mb="xs">
        {t('pdf.template.preview.title')}
      </Title>
      <QueryResult query={query}>
        {({ subject, text, problems }) => (
          <Stack gap="sm">
            {problems.length > 0 && (
              <Notice tone="warn">
                {problems.map(({ language: code, kind: of, problem, word }) => (
                  <div key={`${code} ${of} ${problem} ${word}`}>
                    {t(`notices.problem.${problem}`, {
                      word: `{${word}}`,
                      notice: t(`notices.kindWord.${of}`),
                      language: t(`pdf.language.${code}`),
                    })}
                  </div>
                ))}
              </Notice>
            )}
            <div className="sg-sheet sg-sheet-text">
              {subject !== '' && (
                <>
                  <Hint>{t('pdf.template.preview.subject')}</Hint>
                  <ItemTitle mb="sm">{subject}</ItemTitle>
                </>
              )}
              <LongText style={{ whiteSpace: 'pre-wrap' }}>{text}</LongText>
            </div>
          </Stack>
        )}
      </QueryResult>
    </section>
  );
}
