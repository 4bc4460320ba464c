/** The fields of the policy of webmail, topic by topic. */
import { NativeSelect, SimpleGrid, Switch, TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { WebmailPolicy } from '../../api/types.ts';
import { NumberField } from '../../components/number-field.tsx';

interface FieldsProps {
  readonly policy: WebmailPolicy;
  put(change: Partial<WebmailPolicy>): void;
}

export function PlaceFields({ policy, put }: FieldsProps) {
  const { t } = useTranslation();
  return (
    <SimpleGrid cols={{ base: 1, sm: 2 }}>
      <TextInput
        type="url"
        label={t('webmail.policy.url')}
        description={t('webmail.policy.urlHelp')}
        placeholder="https://mail.example.com/"
        value={policy.url ?? ''}
        onChange={(event) => put({ url: event.currentTarget.value.trim() || null })}
      />
      <TextInput
        label={t('webmail.policy.look')}
        description={t('webmail.policy.lookHelp')}
        placeholder="example.com"
        value={policy.look ?? ''}
        onChange={(event) => put({ look: event.currentTarget.value.trim().toLowerCase() || null })}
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

function PolicyNumber({ policy, put, name, range: [min, max], help }: PolicyNumberProps) {
  const { t } = useTranslation();
  return (
    <NumberField
      label={t(`webmail.policy.${name}`)}
      description={help}
      min={min}
      max={max}
      value={policy[name]}
      onChange={(value) => put({ [name]: value })}
    />
  );
}

export function MailboxFields({ policy, put }: FieldsProps) {
  const { t } = useTranslation();
  return (
    <SimpleGrid cols={{ base: 1, sm: 2 }}>
      <PolicyNumber
        policy={policy}
        put={put}
        name="keepDays"
        range={[1, 3650]}
        help={t('webmail.policy.keepHelp')}
      />
      <PolicyNumber
        policy={policy}
        put={put}
        name="announceEveryMinutes"
        range={[0, 1440]}
        help={t('webmail.policy.announceHelp')}
      />
      <NativeSelect
        label={t('webmail.policy.secondFactor')}
        description={t('webmail.policy.secondFactorHelp')}
        value={policy.secondFactor}
        onChange={(event) =>
          put({ secondFactor: event.currentTarget.value as WebmailPolicy['secondFactor'] })
        }
        data={(['none', 'mail'] as const).map((value) => ({ value, label: t(`pdf.policyWord.${value}`) }))}
      />
      <TextInput
        label={t('webmail.policy.resetCommand')}
        description={t('webmail.policy.resetHelp', { command: policy.resetCommand })}
        value={policy.resetCommand}
        onChange={(event) => put({ resetCommand: event.currentTarget.value.trim().toLowerCase() })}
      />
      <Switch
        label={t('webmail.policy.readReceipts')}
        checked={policy.readReceipts}
        onChange={(event) => put({ readReceipts: event.currentTarget.checked })}
      />
    </SimpleGrid>
  );
}

export function AnswerFields({ policy, put }: FieldsProps) {
  return (
    <SimpleGrid cols={{ base: 1, sm: 2 }}>
      <PolicyNumber policy={policy} put={put} name="filesMax" range={[1, 100]} />
      <PolicyNumber policy={policy} put={put} name="attachmentsMbMax" range={[1, 1000]} />
    </SimpleGrid>
  );
}
