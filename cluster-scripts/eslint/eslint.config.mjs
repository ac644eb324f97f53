import js from '@eslint/js';
import globals from 'globals';

export default [
  js.configs.recommended,
  {files: ['cli/**'], languageOptions: {globals: globals.browser}},
  {ignores: ['cli/**'], languageOptions: {globals: globals.node}},
];
