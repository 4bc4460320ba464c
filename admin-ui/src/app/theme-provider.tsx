/** Configures Mantine with our theme, and with translated labels for buttons that have none or only English ones. */
import { MantineProvider, mergeThemeOverrides } from '@mantine/core';
import { type ReactNode, useMemo } from 'react';
import { useTranslation } from 'react-i18next';
import { colourScheme, cssVariables, styleNonce, theme } from './theme.ts';

export function ThemeProvider({ children }: { children: ReactNode }) {
  const { t } = useTranslation();
  const localisedTheme = useMemo(
    () =>
      mergeThemeOverrides(theme, {
        components: {
          FileInput: { defaultProps: { clearButtonProps: { 'aria-label': t('dryRun.withoutFile') } } },
          PasswordInput: {
            defaultProps: {
              visibilityToggleFocusable: true,
              visibilityToggleButtonProps: { 'aria-label': t('signIn.show') },
            },
          },
        },
      }),
    [t],
  );
  return (
    <MantineProvider
      theme={localisedTheme}
      cssVariablesResolver={cssVariables}
      defaultColorScheme="auto"
      colorSchemeManager={colourScheme}
      getStyleNonce={styleNonce}
    >
      {children}
    </MantineProvider>
  );
}
