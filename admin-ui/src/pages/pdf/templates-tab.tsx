/** The PDF template of each mail domain: form and preview. */

import { Button, Group, SimpleGrid, Stack, Textarea, Title } from '@mantine/core';
import { useDebouncedValue } from '@mantine/hooks';
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { useId, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { previewKey, trpc } from '#ui/api/query-client.ts';
import type { MailLanguage, PdfTemplate } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import {
  BrandingFields,
  ContactFields,
  EMPTY_TEMPLATE,
  TEMPLATE_TEXTS,
  type TextName,
} from '#ui/components/branding-fields.tsx';
import { actionProps, SecondaryButton } from '#ui/components/buttons.tsx';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { TemplateEditor, TemplateLanguageSelect } from '#ui/components/template-editor.tsx';
import { Hint, ItemTitle, LongText } from '#ui/components/text.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { useForm } from '#ui/components/use-form.ts';

/** The logo, colour and texts of one mail domain. An empty field uses the built-in text. */
function TemplateForm({ domain, savedTemplate }: { domain: string; savedTemplate: PdfTemplate | null }) {
  const { t } = useTranslation();
  const can = useCan();
  const form = useForm(savedTemplate ?? EMPTY_TEMPLATE);
  const draft = form.values;
  const [language, setLanguage] = useState<MailLanguage>('en');
  const actionOptions = {
    success: t('pdf.template.saved'),
    invalidates: [trpc.pdf.templates, trpc.notices.templates],
  };
  const save = useAction(() => api.pdf.setTemplate.mutate({ domain, template: draft }), actionOptions);
  const remove = useAction(() => api.pdf.removeTemplate.mutate({ domain }), actionOptions);
  const setText = (name: TextName, text: string): void =>
    form.setValues({ texts: { ...draft.texts, [language]: { ...draft.texts[language], [name]: text } } });
  return (
    <SimpleGrid cols={{ base: 1, lg: 2 }} spacing="xl">
      <fieldset disabled={!can('pdf.setTemplate')} className="sg-fieldset">
        <Stack>
          <BrandingFields value={draft} onChange={form.setValues} />
          {/* Other operators edit these together with the notifications. */}
          {!can('notices.templates') && <ContactFields value={draft} onChange={form.setValues} />}
          <SelectField
            label={t('pdf.template.page')}
            {...form.parsed('page', (page) => (page === 'phone' || page === 'a4' ? page : null))}
            data={['', 'phone', 'a4'].map((page) => ({
              value: page,
              label: t(`pdf.template.pageWord.${page === '' ? 'standard' : page}`),
            }))}
          />
          <TemplateLanguageSelect value={language} onChange={setLanguage} />
          {TEMPLATE_TEXTS.map((name) => (
            <Textarea
              key={name}
              label={t(`pdf.template.text.${name}`)}
              placeholder={t('pdf.template.builtIn')}
              autosize
              {...INPUTS.pdf.setTemplate.template.texts.en[name]}
              value={draft.texts[language][name]}
              onChange={(event) => setText(name, event.currentTarget.value)}
            />
          ))}
          <ErrorNotice error={save.error ?? remove.error} />
          {can('pdf.setTemplate') && (
            <Group>
              <Button {...actionProps(save)}>{t('pdf.template.save')}</Button>
              {savedTemplate !== null && (
                <SecondaryButton {...actionProps(remove)}>{t('pdf.template.remove')}</SecondaryButton>
              )}
            </Group>
          )}
        </Stack>
      </fieldset>
      <TemplatePreview domain={domain} template={draft} language={language} />
    </SimpleGrid>
  );
}

const DEBOUNCE_MS = 400;
const SHEETS = INPUTS.pdf.preview.sheet;
type Sheet = (typeof SHEETS)[number];

interface TemplatePreviewProps {
  readonly domain: string;
  readonly template: PdfTemplate;
  readonly language: MailLanguage;
}

/** A live preview of the pages and messages that a recipient sees, using the unsaved form values. */
function TemplatePreview({ domain, template, language }: TemplatePreviewProps) {
  const { t } = useTranslation();
  const id = useId();
  const [sheet, setSheet] = useState<Sheet>('cover');
  const [debounced] = useDebouncedValue(template, DEBOUNCE_MS);
  const query = useQuery({
    queryKey: previewKey(trpc.pdf.preview, domain, language, sheet, debounced),
    queryFn: () => api.pdf.preview.mutate({ domain, language, sheet, template: debounced }),
    placeholderData: keepPreviousData,
    gcTime: 0, // Each keystroke creates a new query.
  });
  const name = t(`pdf.template.preview.sheetWord.${sheet}`);
  return (
    <section aria-labelledby={id} className="sg-beside">
      <Title order={3} id={id} mb="xs">
        {t('pdf.template.preview.title')}
      </Title>
      <SelectField<Sheet>
        label={t('pdf.template.preview.sheet')}
        mb="sm"
        value={sheet}
        onChange={setSheet}
        data={SHEETS.map((value) => ({ value, label: t(`pdf.template.preview.sheetWord.${value}`) }))}
      />
      <QueryResult query={query}>
        {(preview) =>
          preview.kind === 'picture' ? (
            <img
              className="sg-sheet"
              src={`data:image/svg+xml,${encodeURIComponent(preview.svg)}`}
              alt={t('pdf.template.preview.picture', { sheet: name })}
            />
          ) : (
            <div className="sg-sheet sg-sheet-text">
              <Hint>{t('pdf.template.preview.subject')}</Hint>
              <ItemTitle mb="sm">{preview.subject}</ItemTitle>
              <LongText style={{ whiteSpace: 'pre-wrap' }}>{preview.text}</LongText>
            </div>
          )
        }
      </QueryResult>
    </section>
  );
}

export function TemplatesTab() {
  const { t } = useTranslation();
  return (
    <TemplateEditor
      title={t('pdf.template.title')}
      source={trpc.pdf.templates}
      load={() => api.pdf.templates.query()}
      renderForm={({ domain, own }) => <TemplateForm domain={domain} savedTemplate={own} />}
    />
  );
}
