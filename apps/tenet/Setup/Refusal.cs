using Tenet.CommandLine;

namespace Tenet.App.Setup;

/// <summary>Why a command changes nothing, and what helps.</summary>
internal abstract record Refusal(string Problem, string Advice, int Code = ExitCode.Error) : SetupStep
{
    /// <summary>Helps only against an original that lives, is reserved, or has a CA that cannot sign.</summary>
    private const string OrCopy = ". For a drill, or to get the data under a new CA and key, add --copy";

    private const string OrReadOnly = ". If it is read-only, give it as --restore-from, with an empty archive or \"\" as --backup-url";
    private const string JoinOrRestore = "If it runs, use 'tenet join'. If it is lost, add --restore=latest and --backup-key-file. For a new cluster, ";

    public CommandException ToException() => new(Code, $"{Problem.TrimEnd('.')}. {Advice}");

    public sealed record NeedsArchive() : Refusal("--restore needs --backup-url", "Give the address of the archive", ExitCode.BadArguments);

    public sealed record NeedsKeys() : Refusal("--restore needs --backup-key-file", "Give your copy of the cluster's backup.keys", ExitCode.BadArguments);

    public sealed record AddressOfAnother() : Refusal("nothing was changed, because that is the address of another machine of the cluster, and not of this one", "Check --host");

    public sealed record DataNotMoved(string From, string To)
        : Refusal("nothing was changed, because the data has not moved", $"Stop the member, move {From} to {To} (only its content if that exists), and repeat this command");

    public sealed record NameAndAddress() : Refusal("a member changes its --name and its address in two steps", "If this machine is a clone, run 'tenet reset' first");

    public sealed record NameTaken() : Refusal("the cluster has another machine with that name", "Give another --name");

    public sealed record StillRuns() : Refusal("nothing was changed, because the member still runs", "Stop it, and repeat this command");

    public sealed record DataInTheWay(string Member) : Refusal($"{Member} has the data of a member already", "Move it away, or give another --data-dir");

    public sealed record HasData(string Member) : Refusal(
        "nothing was restored, because this machine has data",
        $"'tenet init' alone starts it. To replace it, stop all members and move {Member} away. After a drill, run 'tenet reset' first");

    public sealed record SplitData(string Member)
        : Refusal($"a restore cannot use --wal-dir, or a mount point at {Member} or at its wal", "Restore with --wal-dir \"\" and another --data-dir, and move the files afterwards");

    public sealed record RestoreInterrupted() : Refusal("a restore was interrupted on this machine", "Repeat that command");

    public sealed record MustBeAdmitted() : Refusal("this machine has no data, so its cluster must admit the new address", "To move it, give these flags to 'tenet join'");

    public sealed record NotConfirmed(string Member) : Refusal(
        "this machine has data, and the token's cluster does not confirm it as a member",
        $"If that cluster is down, try again later. Otherwise stop this member, and move {Member} away");

    public sealed record OtherCluster(string Directory) : Refusal("this machine was set up for another cluster, whose key is never overwritten", $"Move {Directory} away");

    public sealed record FoundedBefore(string Cluster, string Directory)
        : Refusal($"the cluster {Cluster} was founded here, and no member has its data", $"{JoinOrRestore}move {Directory} away");

    public sealed record OtherKeys(string Directory) : Refusal(
        $"{Path.Combine(Directory, MachineLayout.Pki, MachineLayout.ArchiveKeys)} has other keys, and is never overwritten",
        "Leave --backup-key-file out, or add its keys to that file. After a drill, run 'tenet reset'");

    public sealed record EmptyArchive() : Refusal("a restore is asked for, but the archive has no cluster", "Check its address");

    public sealed record ArchiveHasHistory(string Cluster) : Refusal($"the archive has the history of the cluster {Cluster}", $"{JoinOrRestore}give an empty archive");

    public sealed record NeedsEmptyArchive(string Cluster) : Refusal(
        $"the archive has the history of another cluster, {Cluster}",
        "This one needs an empty archive as --backup-url, or \"\" for none. Only 'tenet init --restore=latest' continues that history");

    public sealed record ArchiveUnusable(string Failure, bool IsRestored = false)
        : Refusal($"cannot use the archive: {Failure}", $"Then repeat this command{(IsRestored ? OrReadOnly : "")}");

    public sealed record Reserved(string Obstacle, bool IsRestored) : Refusal(
        Obstacle, $"To be a member of that cluster, use 'tenet join'. If that command has ended and its member will never start, add --take-archive{(IsRestored ? OrCopy : "")}");

    public sealed record CannotWatch(string Why)
        : Refusal($"cannot tell whether a cluster still writes to the archive ({Why})", "If you have stopped all its members, add --assume-stopped");

    public sealed record StillWrites(string Cluster, string Archive) : Refusal($"the cluster {Cluster} still writes to {Archive}", $"To replace it, stop all its members first{OrCopy}");

    public sealed record StillServes(string Address)
        : Refusal($"a member of this cluster still runs with its data at {Address}", $"Use 'tenet join', or stop all members and move their data away{OrCopy}");

    public sealed record CaCannotSign(string Failure) : Refusal(Failure, $"The CA needs the cluster's keys as --backup-key-file, and a right clock{OrCopy}");

    public sealed record NoSuchState(string Failure) : Refusal(Failure, "--restore takes a time, a revision or a point, and 'tenetutl backup list' shows what the archive has");

    public sealed record Interrupted() : Refusal("nothing was changed, because the command was interrupted", "It can be repeated");
}
