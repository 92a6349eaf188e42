/* Ends the life of a notification, and tells the sender of a message, request or query the outcome. */
#ifndef SELKIE_THREAD_COMPLETE_H
#define SELKIE_THREAD_COMPLETE_H

struct notification;

/* Frees a notification that the program will never see. A request goes to the next owner, and a message stays
 * unacknowledged. */
void complete_unread(struct notification *item);

#endif
