/** The description of a setting and of its keys. The manual and `sealgate config describe` show the same texts. */
import { Code, Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { BodyText, Caption } from '#ui/components/text.tsx';
import { fieldDescriptions, settingDescription } from './setting-texts.ts';

/** Shows the parts between backticks as code. */
const withCode = (text: string) =>
  // biome-ignore lint/suspicious/noArrayIndexKey: The parts of one text never change their order.
  text.split('`').map((part, index) => (index % 2 === 1 ? <Code key={index}>{part}</Code> : part));

export function SettingDescription({ name }: { name: string }) {
  const { t } = useTranslation();
  const fields = fieldDescriptions(t, name);
  return (
    <>
      <BodyText>
        <Code>{name}</Code> {withCode(settingDescription(t, name))}
      </BodyText>
      {fields.length > 0 && (
        <details className="sg-details">
          <summary>{t('settings.keys')}</summary>
          <Stack gap={4} mt="xs">
            {fields.map(({ field, text }) => (
              <Caption key={field}>
                <Code>{field}</Code> {withCode(text)}
              </Caption>
            ))}
          </Stack>
        </details>
      )}
    </>
  );
}
