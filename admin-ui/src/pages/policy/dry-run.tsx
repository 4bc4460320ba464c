/**
 * A dry run: shows what the rules would do with a message and why, without sending it. It uses either the
 * published rule set or the draft.
 */

import {
  Button,
  CloseButton,
  FileButton,
  Group,
  SegmentedControl,
  SimpleGrid,
  Stack,
  Switch,
  Textarea,
  TextInput,
} from '@mantine/core';
import { IconMail } from '@tabler/icons-react';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { NumberField } from '#ui/components/fields.tsx';
import { StackForm } from '#ui/components/forms.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { LongText } from '#ui/components/text.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { type Form, useForm } from '#ui/components/use-form.ts';
import { DryRunResult } from './dry-run-result.tsx';
import { conditionText, useConditionKinds } from './editor/condition-kinds.ts';
import { usePolicyScope } from './editor/policy-context.ts';
import { EMPTY_MESSAGE, evaluateMessage, type TestMessage } from './test-message.ts';

const ZONES = INPUTS.policy.explain.mail.zone;
const RULE_SETS = INPUTS.policy.explain.book;

export function DryRun({ hasDraft }: { hasDraft: boolean }) {
  const { t } = useTranslation();
  const [ruleSet, setRuleSet] = useState<(typeof RULE_SETS)[number]>(hasDraft ? 'draft' : 'published');
  const scope = usePolicyScope();
  const form = useForm(EMPTY_MESSAGE);
  const dryRun = useAction(() => evaluateMessage(form.values, { ...scope, book: ruleSet }));
  return (
    <Stack gap="md">
      <Surface title={t('dryRun.title')}>
        <StackForm onSubmit={form.onSubmit(() => dryRun.mutate())} gap="sm">
          <Group gap="sm">
            <SegmentedControl
              aria-label={t('dryRun.zone')}
              {...form.field('zone')}
              data={ZONES.map((value) => ({ value, label: t(`dryRun.from.${value}`) }))}
            />
            {hasDraft && (
              <SegmentedControl
                aria-label={t('dryRun.book')}
                value={ruleSet}
                onChange={(value) => setRuleSet(value as (typeof RULE_SETS)[number])}
                data={RULE_SETS.map((value) => ({ value, label: t(`rules.${value}`) }))}
              />
            )}
          </Group>
          <DryRunFields form={form} />
          <ErrorNotice error={dryRun.error} />
          <Group>
            <Button type="submit" loading={dryRun.isPending}>
              {t('dryRun.action')}
            </Button>
          </Group>
        </StackForm>
      </Surface>
      <Stack gap="md" aria-live="polite">
        {dryRun.data?.map((decision) => (
          <DryRunResult key={decision.recipient} decision={decision} />
        ))}
      </Stack>
    </Stack>
  );
}

interface DryRunFieldsProps {
  readonly form: Form<TestMessage>;
}

/** Describes the test message, either with a file or with the properties that conditions test. */
function DryRunFields({ form }: DryRunFieldsProps) {
  const { t } = useTranslation();
  const hasNoFile = form.values.file === null;
  return (
    <>
      <MessageFile {...form.field('file')} />
      <Textarea
        label={t('dryRun.recipients')}
        description={t(hasNoFile ? 'dryRun.recipientsHelp' : 'dryRun.envelopeHelp')}
        {...form.field('recipients')}
        autosize
        minRows={1}
        required={hasNoFile}
      />
      <SimpleGrid cols={{ base: 1, sm: 2 }}>
        <TextInput label={t('dryRun.sender')} {...form.field('sender')} />
        {hasNoFile && <ContentFields form={form} />}
        <TextInput
          type="datetime-local"
          label={conditionText(t, 'time.name')}
          {...form.field('receivedAt')}
        />
        <ConditionSwitch kind="peerTls" name="tls" form={form} />
      </SimpleGrid>
      {hasNoFile && (
        <Textarea
          label={t('dryRun.text')}
          description={t('dryRun.textHelp')}
          {...form.field('text')}
          autosize
          minRows={2}
          maxRows={12}
        />
      )}
    </>
  );
}

function MessageFile({ value: file, onChange }: { value: File | null; onChange(file: File | null): void }) {
  const { t } = useTranslation();
  if (file !== null) {
    return (
      <Group gap="xs">
        <IconMail size={18} aria-hidden />
        <LongText>{file.name}</LongText>
        <CloseButton aria-label={t('dryRun.withoutFile')} onClick={() => onChange(null)} />
      </Group>
    );
  }
  return (
    <Group>
      <FileButton accept=".eml,message/rfc822" onChange={onChange}>
        {(props) => (
          <Button variant="default" {...props}>
            {t('dryRun.file')}
          </Button>
        )}
      </FileButton>
    </Group>
  );
}

/** The properties that a message file would otherwise supply. */
function ContentFields({ form }: DryRunFieldsProps) {
  const { t } = useTranslation();
  const kinds = useConditionKinds();
  const renderTextField = (name: 'subject' | 'attachment') => (
    <TextInput label={t(`dryRun.${name}`)} {...form.field(name)} />
  );
  const renderSelect = (name: 'priority' | 'sensitivity', leadingOptions: readonly string[]) => {
    const { field } = kinds[name];
    const options = field.type === 'choice' ? field.options : [];
    return (
      <SelectField
        label={conditionText(t, `${name}.name`)}
        {...form.field(name)}
        data={[
          ...leadingOptions,
          ...options.map((value) => ({ value, label: conditionText(t, `${name}.labels.${value}`) })),
        ]}
      />
    );
  };
  return (
    <>
      {renderTextField('subject')}
      <NumberField label={t('dryRun.size')} {...form.field('sizeKb')} min={0} />
      {renderTextField('attachment')}
      {renderSelect('priority', [])}
      {renderSelect('sensitivity', [''])}
      <ConditionSwitch kind="isEncrypted" name="encrypted" form={form} />
      <ConditionSwitch kind="isSigned" name="signed" form={form} />
      <ConditionSwitch kind="isCalendar" name="calendar" form={form} />
    </>
  );
}

interface ConditionSwitchProps extends DryRunFieldsProps {
  /** The condition that tests this property. */
  readonly kind: 'peerTls' | 'isEncrypted' | 'isSigned' | 'isCalendar';
  readonly name: 'tls' | 'encrypted' | 'signed' | 'calendar';
}

function ConditionSwitch({ kind, name, form }: ConditionSwitchProps) {
  const { t } = useTranslation();
  return <Switch label={conditionText(t, `${kind}.name`)} {...form.checkbox(name)} />;
}
