/** The fields of a mail domain's template that PDFs, emails and pages share. */

import { Button, FileButton, Group, SimpleGrid, Textarea, TextInput } from '@mantine/core';
import { type ChangeEvent, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { INPUTS } from '#ui/api/input-bounds.ts';
import type { MailLanguage, PdfTemplate } from '#ui/api/types.ts';
import { type FieldProps, TextField } from './fields.tsx';
import { fileAsBase64 } from './files.ts';
import { toastError } from './toast.tsx';

export type TextName = keyof PdfTemplate['texts'][MailLanguage];

export const TEMPLATE_TEXTS: readonly TextName[] = [
  'coverTitle',
  'cover',
  'lastTitle',
  'last',
  'replyButton',
  'replyHint',
  'footer',
  'mailText',
];
const NO_TEXTS = Object.fromEntries(TEMPLATE_TEXTS.map((name) => [name, ''])) as Record<TextName, string>;
export const EMPTY_TEMPLATE: PdfTemplate = {
  company: '',
  logo: null,
  accent: null,
  page: null,
  texts: { en: NO_TEXTS, de: NO_TEXTS, nl: NO_TEXTS, fr: NO_TEXTS },
};

const NO_CONTACT = { phone: '', email: '', address: '', legalUrl: '', privacyUrl: '' };

interface TemplateFieldsProps {
  readonly value: PdfTemplate;
  onChange(change: Partial<PdfTemplate>): void;
}

export function BrandingFields({ value, onChange }: TemplateFieldsProps) {
  const { t } = useTranslation();
  return (
    <>
      <SimpleGrid cols={{ base: 1, sm: 2 }}>
        <TextField
          label={t('pdf.template.company')}
          value={value.company}
          onChange={(company) => onChange({ company })}
        />
        <ColourField value={value.accent} onChange={(accent) => onChange({ accent })} />
      </SimpleGrid>
      <LogoField value={value.logo} onChange={(logo) => onChange({ logo })} />
    </>
  );
}

export function ContactFields({ value, onChange }: TemplateFieldsProps) {
  const { t } = useTranslation();
  const contact = value.contact ?? NO_CONTACT;
  const field = (name: keyof typeof NO_CONTACT) => ({
    label: t(`branding.contact.${name}`),
    value: contact[name],
    onChange: ({ currentTarget }: ChangeEvent<HTMLInputElement | HTMLTextAreaElement>) =>
      onChange({ contact: { ...contact, [name]: currentTarget.value } }),
  });
  return (
    <>
      <SimpleGrid cols={{ base: 1, sm: 2 }}>
        <TextInput {...field('phone')} type="tel" placeholder="+44 20 7946 0000" />
        <TextInput {...field('email')} type="email" />
        <TextInput {...field('legalUrl')} type="url" placeholder="https://" />
        <TextInput {...field('privacyUrl')} type="url" placeholder="https://" />
      </SimpleGrid>
      <Textarea {...field('address')} autosize {...INPUTS.pdf.setTemplate.template.contact.address} />
    </>
  );
}

export function UrlFields({ value, onChange }: TemplateFieldsProps) {
  const { t } = useTranslation();
  return (
    <SimpleGrid cols={{ base: 1, sm: 2 }}>
      {(['webmailUrl', 'portalUrl'] as const).map((name) => (
        <TextField
          key={name}
          label={t(`branding.${name}`)}
          placeholder={t('branding.commonUrl')}
          value={value[name] ?? ''}
          onChange={(url) => onChange({ [name]: url.trim() || null })}
        />
      ))}
    </SimpleGrid>
  );
}

const HEX_COLOUR = /^#[0-9a-f]{6}$/i;

/** A colour that can be typed, or chosen in the browser's picker. */
function ColourField({ value, onChange }: FieldProps<PdfTemplate['accent']>) {
  const { t } = useTranslation();
  const [text, setText] = useState(value ?? '');
  const handleChange = ({ currentTarget: { value: input } }: ChangeEvent<HTMLInputElement>): void => {
    setText(input);
    onChange(HEX_COLOUR.test(input) ? input.toLowerCase() : null);
  };
  const picker = (
    <input
      type="color"
      className="sg-swatch"
      aria-label={t('pdf.template.pickAccent')}
      value={value ?? '#ffffff'}
      onChange={handleChange}
    />
  );
  return (
    <TextInput
      label={t('pdf.template.accent')}
      placeholder="#RRGGBB"
      error={text !== '' && value === null}
      leftSection={picker}
      value={text}
      onChange={handleChange}
    />
  );
}

function LogoField({ value: logo, onChange }: FieldProps<PdfTemplate['logo']>) {
  const { t } = useTranslation();
  const loadLogo = async (file: File | null): Promise<void> => {
    if (!file) return;
    const type = file.type === 'image/png' ? 'image/png' : 'image/jpeg';
    onChange({ type, base64: await fileAsBase64(file) });
  };
  return (
    <Group>
      {logo && (
        <img src={`data:${logo.type};base64,${logo.base64}`} alt={t('pdf.template.logo')} height={48} />
      )}
      <FileButton accept="image/png,image/jpeg" onChange={(file) => loadLogo(file).catch(toastError)}>
        {(props) => (
          <Button variant="default" {...props}>
            {t('pdf.template.chooseLogo')}
          </Button>
        )}
      </FileButton>
      {logo && (
        <Button variant="subtle" onClick={() => onChange(null)}>
          {t('pdf.template.noLogo')}
        </Button>
      )}
    </Group>
  );
}
