import { extraStories } from './extra-stories.ts';
import { testStories } from './test-stories.ts';

testStories(extraStories);
