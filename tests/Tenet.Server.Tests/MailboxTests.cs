using Tenet.Server.Threads;

namespace Tenet.Server.Tests;

/// <summary>How loops get their work and are woken for it.</summary>
public sealed class MailboxTests
{
    [Fact]
    public void A_mailbox_gives_everything_in_order_and_refuses_beyond_its_capacity()
    {
        using WakeSignal signal = new();
        Mailbox<int> mailbox = new(signal, capacity: 3);
        Assert.Empty(mailbox.TakeAll());
        Assert.True(mailbox.TryPost(1) && mailbox.TryPost(2) && mailbox.TryPost(3));
        Assert.False(mailbox.TryPost(4));
        Assert.Equal([1, 2, 3], mailbox.TakeAll());
        Assert.True(mailbox.TryPost(5));
        Assert.Equal([5], mailbox.TakeAll());
        Assert.Empty(mailbox.TakeAll());
    }

    [Fact]
    public async Task A_signal_set_before_the_wait_is_not_lost()
    {
        using WakeSignal signal = new();
        signal.Set();
        signal.Set();
        await Task.Run(() => signal.Wait(TimeSpan.FromHours(1))).WaitAsync(Eventually.Limit);
    }

    [Fact]
    public async Task A_sleeping_thread_is_woken_by_every_item()
    {
        using WakeSignal signal = new();
        Mailbox<int> mailbox = new(signal);
        const int Items = 20_000;
        Task<int> consumer = Task.Run(() =>
        {
            int seen = 0;
            while (seen < Items)
            {
                int taken = mailbox.TakeAll().Count;
                if (taken == 0)
                    signal.Wait(TimeSpan.FromSeconds(30));
                seen += taken;
            }

            return seen;
        });
        for (int i = 0; i < Items; i++)
            mailbox.TryPost(i);
        Assert.Equal(Items, await consumer.WaitAsync(TimeSpan.FromSeconds(20)));
    }
}
