/** Subject and text of one notice in one language, with what people will read beside it; an empty field is the built-in text. */
import { Button, Group, NativeSelect, SimpleGrid, Stack, Textarea, TextInput } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { NoticeKind, NoticeTemplate, NoticeWords } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { runs, SecondaryButton } from '../../../components/buttons.tsx';
import { ErrorNotice } from '../../../components/notice.tsx';
import { Hint } from '../../../components/text.tsx';
import { useAction } from '../../../components/use-action.ts';
import { NoticePreview } from './notice-preview.tsx';

type Language = keyof NoticeTemplate;
const LANGUAGES: readonly Language[] = ['en', 'de', 'nl', 'fr'];

interface NoticeFormProps {
  readonly domain: string;
  readonly own: NoticeTemplate | null;
  readonly words: NoticeWords;
  readonly kind: NoticeKind;
  readonly language: Language;
  setKind(kind: NoticeKind): void;
  setLanguage(language: Language): void;
}

export function NoticeForm(props: NoticeFormProps) {
  const { domain, own, words, kind, language, setKind, setLanguage } = props;
  const { t } = useTranslation();
  const can = useCan();
  const kinds = Object.keys(words) as NoticeKind[];
  const [draft, setDraft] = useState(() => own ?? emptyTemplate(kinds));
  const effects = { success: t('notices.saved'), invalidates: [['notices', 'templates']] };
  const save = useAction(() => api.notices.setTemplate.mutate({ domain, template: draft }), effects);
  const remove = useAction(() => api.notices.removeTemplate.mutate({ domain }), effects);
  const { subject, text } = draft[language][kind];
  const put = (change: Partial<{ subject: string; text: string }>): void =>
    setDraft({
      ...draft,
      [language]: { ...draft[language], [kind]: { ...draft[language][kind], ...change } },
    });
  return (
    <SimpleGrid cols={{ base: 1, lg: 2 }} spacing="xl">
      <fieldset disabled={!can('notices.setTemplate')} className="sg-fieldset">
        <Stack>
          <SimpleGrid cols={{ base: 1, sm: 2 }}>
            <NativeSelect
              label={t('notices.kind')}
              value={kind}
              onChange={(event) => setKind(event.currentTarget.value as NoticeKind)}
              data={kinds.map((value) => ({ value, label: t(`notices.kindWord.${value}`) }))}
            />
            <NativeSelect
              label={t('pdf.template.language')}
              value={language}
              onChange={(event) => setLanguage(event.currentTarget.value as Language)}
              data={LANGUAGES.map((code) => ({ value: code, label: t(`pdf.language.${code}`) }))}
            />
          </SimpleGrid>
          {kind !== 'body' && (
            <TextInput
              label={t('notices.subject')}
              placeholder={t('pdf.template.builtIn')}
              maxLength={200}
              value={subject}
              onChange={(event) => put({ subject: event.currentTarget.value })}
            />
          )}
          <Textarea
            label={t('notices.text')}
            placeholder={t('pdf.template.builtIn')}
            autosize
            minRows={6}
            maxLength={2000}
            value={text}
            onChange={(event) => put({ text: event.currentTarget.value })}
          />
          <Hint>{t('notices.words')}</Hint>
          <ul className="sg-words">
            {words[kind].map((word, index) => (
              <li key={word}>
                <code>{`{${word}}`}</code> {t(`notices.word.${word}`)}
                {index === 0 && ` ${t('notices.needed')}`}
              </li>
            ))}
          </ul>
          <ErrorNotice error={save.error ?? remove.error} />
          {can('notices.setTemplate') && (
            <Group>
              <Button {...runs(save)}>{t('notices.save')}</Button>
              {own !== null && <SecondaryButton {...runs(remove)}>{t('notices.remove')}</SecondaryButton>}
            </Group>
          )}
        </Stack>
      </fieldset>
      <NoticePreview domain={domain} template={draft} language={language} kind={kind} />
    </SimpleGrid>
  );
}

function emptyTemplate(kinds: readonly NoticeKind[]): NoticeTemplate {
  const texts = Object.fromEntries(kinds.map((kind) => [kind, { subject: '', text: '' }]));
  return Object.fromEntries(LANGUAGES.map((code) => [code, texts])) as NoticeTemplate;
}
