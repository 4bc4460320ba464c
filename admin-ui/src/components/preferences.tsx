/** Colour scheme and language. Both apply immediately and only to this browser. */

import { SegmentedControl, useMantineColorScheme, VisuallyHidden } from '@mantine/core';
import { IconDeviceDesktop, IconMoon, IconSun } from '@tabler/icons-react';
import { useTranslation } from 'react-i18next';
import { LANGUAGES, type Language, setLanguage } from '#ui/locale/languages.ts';
import { SelectField } from './select-field.tsx';
import { toastError } from './toast.tsx';

export function ColourSchemeSwitch() {
  const { t } = useTranslation();
  const { colorScheme, setColorScheme } = useMantineColorScheme();
  const option = (value: string, Icon: typeof IconSun) => ({
    value,
    label: (
      <>
        <Icon size={16} aria-hidden style={{ display: 'block', margin: '2px auto' }} />
        <VisuallyHidden>{t(`scheme.${value}`)}</VisuallyHidden>
      </>
    ),
  });
  return (
    <SegmentedControl
      fullWidth
      size="xs"
      aria-label={t('scheme.label')}
      value={colorScheme}
      onChange={(value) => setColorScheme(value as 'light' | 'dark' | 'auto')}
      data={[option('light', IconSun), option('auto', IconDeviceDesktop), option('dark', IconMoon)]}
    />
  );
}

export function LanguageSelect() {
  const { t, i18n } = useTranslation();
  return (
    <SelectField
      size="xs"
      aria-label={t('language')}
      value={i18n.language}
      onChange={(language) => setLanguage(language as Language).catch(toastError)}
      data={Object.entries(LANGUAGES).map(([value, label]) => ({ value, label }))}
    />
  );
}
