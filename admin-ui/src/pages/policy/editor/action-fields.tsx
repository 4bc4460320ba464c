/** The parameter fields for each kind of action. */

import { Group } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';
import type { Action } from '#ui/api/types.ts';
import { type FieldProps, NumberField, TextField } from '#ui/components/fields.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { Hint } from '#ui/components/text.tsx';
import { EncryptFields } from './encrypt-fields.tsx';
import { usePolicyScope } from './policy-context.ts';
import { type ActionProps, AddressesField, KeyKinds, OptionSelect } from './shared-fields.tsx';
import { SignInField } from './sign-in-field.tsx';
import { withOptional } from './with-optional.ts';

export function ActionFields({ action, onChange }: ActionProps) {
  const { t } = useTranslation();
  const renderTextField = (label: string, value: string, onText: (value: string) => void) => (
    <TextField label={t(`action.field.${label}`)} value={value} onChange={onText} />
  );
  switch (action.do) {
    case 'sign':
      return <SignFields action={action} onChange={onChange} />;
    case 'encrypt':
      return <EncryptFields action={action} onChange={onChange} />;
    case 'verify':
      return <VerifyFields action={action} onChange={onChange} />;
    case 'scan':
      return <ScanFields action={action} onChange={onChange} />;
    case 'route':
      return <RouteField value={action.via} onChange={(via) => onChange({ ...action, via })} />;
    case 'attachKeys':
      return <KeyKinds value={action.kinds} onChange={(kinds) => onChange({ ...action, kinds })} />;
    case 'linkFiles':
      return <LinkFilesFields action={action} onChange={onChange} />;
    case 'makeKeys':
      return (
        <Group gap="xs" align="flex-end">
          <OptionSelect
            name="for"
            topic="keysFor"
            options={['sender', 'recipient']}
            value={action.for}
            onChange={(value) => onChange({ ...action, for: value })}
          />
          <KeyKinds value={action.kinds} onChange={(kinds) => onChange({ ...action, kinds })} />
        </Group>
      );
    case 'proof':
      return <TimeStampField action={action} onChange={onChange} />;
    case 'alert':
      return <AddressesField value={action.to} onChange={(to) => onChange({ ...action, to })} />;
    case 'forward':
      return (
        <Group gap="xs" align="flex-end">
          <AddressesField value={action.to} onChange={(to) => onChange({ ...action, to })} />
          <OptionSelect
            name="instead"
            topic="forwardTo"
            options={['beside', 'instead']}
            value={action.instead ? 'instead' : 'beside'}
            onChange={(value) => onChange({ ...action, instead: value === 'instead' })}
          />
        </Group>
      );
    case 'addHeader':
      return (
        <Group gap="xs" align="flex-end">
          {renderTextField('name', action.name, (name) => onChange({ ...action, name }))}
          {renderTextField('value', action.value, (value) => onChange({ ...action, value }))}
        </Group>
      );
    case 'deleteHeader':
      return renderTextField('name', action.name, (name) => onChange({ ...action, name }));
    case 'backToSender':
      return renderTextField('text', action.text ?? '', (value) =>
        onChange(withOptional(action, 'text', value)),
      );
    case 'askSender':
      return (
        <OptionSelect
          name="about"
          topic="askAbout"
          options={['protected', 'all']}
          value={action.about ?? 'protected'}
          onChange={(about) => onChange(withOptional(action, 'about', about === 'all' ? about : ''))}
        />
      );
    case 'hold':
      return renderTextField('reason', action.reason ?? '', (value) =>
        onChange(withOptional(action, 'reason', value)),
      );
    default:
      return null;
  }
}

function SignFields({ action, onChange }: ActionProps<'sign'>) {
  const { t } = useTranslation();
  return (
    <Group gap="xs" align="flex-end">
      <SelectField
        label={t('action.field.method')}
        value={action.method ?? ''}
        onChange={(choice) => onChange(withOptional(action, 'method', choice))}
        data={[
          { value: '', label: t('action.asEncrypted') },
          { value: 'smime', label: t('technology.smime') },
          { value: 'openpgp', label: t('technology.openpgp') },
        ]}
      />
      <OptionSelect
        name="form"
        topic="signForm"
        options={['clear', 'opaque']}
        value={action.form}
        onChange={(form) => onChange({ ...action, form })}
      />
      <OptionSelect
        name="as"
        topic="signAs"
        unset="author"
        options={['', 'domain', 'domain-if-needed']}
        value={action.as ?? ''}
        onChange={(signer) => onChange(withOptional(action, 'as', signer))}
      />
      <OptionSelect
        name="signFor"
        topic="signFor"
        options={['everyone', 'trusted']}
        value={action.onlyIfTrusted ? 'trusted' : 'everyone'}
        onChange={(choice) =>
          onChange(withOptional(action, 'onlyIfTrusted', choice === 'trusted' ? true : ''))
        }
      />
      {action.method !== 'openpgp' && <TimeStampField action={action} onChange={onChange} />}
    </Group>
  );
}

function TimeStampField({ action, onChange }: ActionProps<'sign' | 'proof'>) {
  return (
    <OptionSelect
      name="timeStamp"
      topic="timeStampDemand"
      unset="none"
      options={['', 'if-possible', 'required']}
      value={action.timeStamp ?? ''}
      onChange={(requirement) => onChange(withOptional(action, 'timeStamp', requirement))}
    />
  );
}

function ScanFields({ action, onChange }: ActionProps<'scan'>) {
  const { t } = useTranslation();
  const { infected, unscannable, spam = 'deliver' } = action;
  return (
    <Group gap="xs" align="flex-end">
      <OptionSelect
        name="infected"
        topic="scanRule.infected"
        options={['hold', 'back-to-sender', 'delete']}
        value={infected}
        onChange={(choice) => onChange({ ...action, infected: choice })}
      />
      <OptionSelect
        name="unscannable"
        topic="scanRule.unscannable"
        options={['hold', 'back-to-sender', 'deliver']}
        value={unscannable}
        onChange={(choice) => onChange({ ...action, unscannable: choice })}
      />
      <OptionSelect
        name="spam"
        topic="scanRule.spam"
        options={['deliver', 'hold', 'delete']}
        value={spam}
        onChange={(choice) => onChange(withOptional(action, 'spam', choice === 'deliver' ? '' : choice))}
      />
      <Hint w="100%">{t('scanRule.help')}</Hint>
      {[infected, unscannable].includes('back-to-sender') && (
        <Notice tone="warn">{t('scanRule.backscatter')}</Notice>
      )}
    </Group>
  );
}

function LinkFilesFields({ action, onChange }: ActionProps<'linkFiles'>) {
  const { t } = useTranslation();
  return (
    <Group gap="xs" align="flex-end">
      <NumberField
        label={t('action.field.above')}
        w={110}
        min={0.1}
        max={1000}
        suffix=" MB"
        allowDecimal
        value={action.above}
        onChange={(thresholdMb) => onChange({ ...action, above: thresholdMb })}
      />
      <OptionSelect
        name="otherwise"
        topic="filesOtherwise"
        options={['in-the-mail', 'back-to-sender', 'hold']}
        value={action.otherwise}
        onChange={(otherwise) => onChange({ ...action, otherwise })}
      />
      <SignInField
        value={action.signIn ?? ''}
        onChange={(signIn) => onChange(withOptional(action, 'signIn', signIn))}
      />
    </Group>
  );
}

/** Maps the select's string values to the action's values. */
const TAG_SUBJECT: Readonly<Record<string, Extract<Action, { do: 'verify' }>['tagSubject']>> = {
  problems: 'problems',
  true: true,
  false: false,
};

function VerifyFields({ action, onChange }: ActionProps<'verify'>) {
  const { t } = useTranslation();
  return (
    <Group gap="xs" align="flex-end">
      <SelectField
        label={t('action.field.tagSubject')}
        value={String(action.tagSubject)}
        onChange={(choice) => onChange({ ...action, tagSubject: TAG_SUBJECT[choice] ?? false })}
        data={Object.keys(TAG_SUBJECT).map((value) => ({ value, label: t(`tagSubject.${value}`) }))}
      />
      <OptionSelect
        name="inBody"
        topic="inBody"
        options={['none', 'top', 'bottom']}
        value={action.inBody ?? 'none'}
        onChange={(position) => onChange(withOptional(action, 'inBody', position === 'none' ? '' : position))}
      />
      <OptionSelect
        name="verifiedSignature"
        topic="verifiedSignature"
        options={['kept', 'removed']}
        value={action.removeSignature ? 'removed' : 'kept'}
        onChange={(choice) =>
          onChange(withOptional(action, 'removeSignature', choice === 'removed' ? true : ''))
        }
      />
    </Group>
  );
}

/** Chooses one of the gateway's named routes. */
function RouteField({ value, onChange }: FieldProps<string>) {
  const { t } = useTranslation();
  const scope = usePolicyScope();
  const { data: names, error } = useQuery(trpc.policy.routes.queryOptions(scope));
  const isUnknown = value !== '' && names?.includes(value) === false;
  // The current value is always listed. If it is empty, it comes first, as a prompt to choose.
  const options = new Set(value === '' ? ['', ...(names ?? [])] : [...(names ?? []), value]);
  return (
    <>
      <SelectField
        label={t('ruleRoute.label')}
        value={value}
        onChange={onChange}
        error={isUnknown && t('ruleRoute.unknown')}
        data={[...options].map((name) => ({ value: name, label: name || t('contentRule.choose') }))}
      />
      <Hint w="100%">{t(names?.length === 0 ? 'ruleRoute.none' : 'ruleRoute.help')}</Hint>
      <ErrorNotice error={error} />
    </>
  );
}
