/** The entry point of the admin UI. */
import './app/components.css';
import './app/app.css';
import './app/frame.css';
import './app/focus.css';
import { QueryClientProvider } from '@tanstack/react-query';
import { RouterProvider } from '@tanstack/react-router';
import { StrictMode } from 'react';
import { createRoot } from 'react-dom/client';
import { queryClient } from './api/query-client.ts';
import { router } from './app/router.tsx';
import { ThemeProvider } from './app/theme.tsx';
import { installFocusRestoration } from './components/focus.ts';
import { Toasts } from './components/toast.tsx';
import { initLanguages } from './locale/languages.ts';

// A top-level `await` would make the bundler emit a separate file for each lazily loaded page.
void initLanguages().then(() => {
  installFocusRestoration();
  createRoot(document.getElementById('root') as HTMLElement).render(
    <StrictMode>
      <ThemeProvider>
        <QueryClientProvider client={queryClient}>
          <RouterProvider router={router} />
          <Toasts />
        </QueryClientProvider>
      </ThemeProvider>
    </StrictMode>,
  );
});
