/** The fields of the policy of webmail, topic by topic. */
import { NativeSelect, SimpleGrid, Switch, TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { WebmailPolicy } from '../../api/types.ts';
import { NumberField } from '../../components/number-field.tsx';
import type { Form } from '../../components/use-form.ts';

interface FieldsProps {
  readonly form: Form<WebmailPolicy>;
}

export function PlaceFields({ form }: FieldsProps) {
  const { t } = useTranslation();
  return (
    <SimpleGrid cols={{ base: 1, sm: 2 }}>
      <TextInput
        type="url"
        label={t('webmail.policy.url')}
        description={t('webmail.policy.urlHelp')}
        placeholder="https://mail.example.com/"
        {...form.parsed('url', (text) => text.trim() || null)}
      />
      <TextInput
        label={t('webmail.policy.look')}
        description={t('webmail.policy.lookHelp')}
        placeholder="example.com"
        {...form.parsed('look', (text) => text.trim().toLowerCase() || null)}
      />
    </SimpleGrid>
  );
}

type NumberName = 'keepDays' | 'announceEveryMinutes' | 'filesMax' | 'attachmentsMbMax';

interface PolicyNumberProps extends FieldsProps {
  readonly name: NumberName;
  readonly range: readonly [number, number];
  readonly help?: string;
}

function PolicyNumber({ form, name, range: [min, max], help }: PolicyNumberProps) {
  const { t } = useTranslation();
  return (
    <NumberField
      label={t(`webmail.policy.${name}`)}
      description={help}
      min={min}
      max={max}
      {...form.field(name)}
    />
  );
}

export function MailboxFields({ form }: FieldsProps) {
  const { t } = useTranslation();
  return (
    <SimpleGrid cols={{ base: 1, sm: 2 }}>
      <PolicyNumber form={form} name="keepDays" range={[1, 3650]} help={t('webmail.policy.keepHelp')} />
      <PolicyNumber
        form={form}
        name="announceEveryMinutes"
        range={[0, 1440]}
        help={t('webmail.policy.announceHelp')}
      />
      <NativeSelect
        label={t('webmail.policy.secondFactor')}
        description={t('webmail.policy.secondFactorHelp')}
        {...form.field('secondFactor')}
        data={(['none', 'mail'] as const).map((value) => ({ value, label: t(`pdf.policyWord.${value}`) }))}
      />
      <TextInput
        label={t('webmail.policy.resetCommand')}
        description={t('webmail.policy.resetHelp', { command: form.values.resetCommand })}
        {...form.parsed('resetCommand', (text) => text.trim().toLowerCase())}
      />
      <Switch label={t('webmail.policy.readReceipts')} {...form.checkbox('readReceipts')} />
    </SimpleGrid>
  );
}

export function ReplyFields({ form }: FieldsProps) {
  return (
    <SimpleGrid cols={{ base: 1, sm: 2 }}>
      <PolicyNumber form={form} name="filesMax" range={[1, 100]} />
      <PolicyNumber form={form} name="attachmentsMbMax" range={[1, 1000]} />
    </SimpleGrid>
  );
}
