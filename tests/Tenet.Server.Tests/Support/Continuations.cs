namespace Tenet.Server.Tests.Support;

/// <summary>
/// Continuations must run where their result is given. On a thread of the test runner they would race with virtual time. xunit sets its context again after
/// the constructor of a test class, so this is done before each call and each round, and not only once.
/// </summary>
internal static class Continuations
{
    public static void RunInline() => SynchronizationContext.SetSynchronizationContext(null);

    public static TestCall InlineFor(TestCall call)
    {
        RunInline();
        return call;
    }
}
