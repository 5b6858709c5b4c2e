using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Ctl.Connection;

/// <summary>What shell completion offers for contexts and members.</summary>
internal static class Completions
{
    /// <summary>The shell is blocked meanwhile.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(2);

    public static IEnumerable<string> Contexts(GlobalFlags globals) => globals.Contexts.Names.Append(ContextStore.Local);

    /// <summary>The members of the cluster that the words so far would reach; none if it does not answer.</summary>
    public static async Task<IEnumerable<string>> MembersAsync(GlobalFlags globals, Invocation invocation)
    {
        try
        {
            await using Session session = await Session.OpenAsync(globals, invocation);
            MemberListResponse list = await session.Calls.UnaryAsync(ClusterMethods.MemberList, new(), new() { Timeout = Limit }, invocation.Cancellation).WaitAsync(Limit);
            return list.Members.Select(static member => IsPlain(member.Name) ? member.Name : $"{member.ID:x}").Order(StringComparer.Ordinal);
        }
        catch (Exception failure) when (failure is CallException or CommandException or SilentExitException or TimeoutException)
        {
            return [];
        }
    }

    /// <summary>A shell puts the word into the command line without quotes, and others choose the names.</summary>
    private static bool IsPlain(string name) => name is [not '-', ..] && name.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.');
}
