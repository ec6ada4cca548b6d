import { receiverStories } from './receiver-stories.ts';
import { testStories } from './test-stories.ts';

testStories(receiverStories);
