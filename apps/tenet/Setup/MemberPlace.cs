using System.Text;
using Tenet.App.Machines;
using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Foundation.Text;
using Tenet.Hosting;
using Tenet.Server;
using Tenet.Transport.Listening;
using Tenet.Wal;

namespace Tenet.App.Setup;

/// <summary>What a member takes on its machine, its directories and its ports, and whether it can move to others.</summary>
internal sealed class MemberPlace(Machine machine)
{
    public MemberOptions Member => machine.Options.Member;

    public bool HasLog => WriteAheadLog.Exists(OsFileSystem.Instance, Member.EffectiveWalDirectory);

    public bool HasDatabase => File.Exists(Member.BackendPath);

    /// <summary>True from the decision to found or restore a cluster until its first client could be served.</summary>
    public bool IsFounding => Token is not null;

    public bool HasServed => HasLog && !IsFounding;

    public bool IsDatabaseOpen => MachineLock.IsLocked(Member.BackendPath);

    /// <summary>An older version locks only its database. While it waits for one, its ports are in the way.</summary>
    public bool Runs => MachineLock.IsHeld(machine.Files[""]) || IsDatabaseOpen;

    private string? Token => WholeFile.Read(OsFileSystem.Instance, Path.Combine(Member.DataDirectory, DataFiles.FoundingToken)) is { } token ? Encoding.ASCII.GetString(token) : null;

    private StoredData Data => HasLog ? StoredData.Log : HasDatabase ? StoredData.DatabaseOnly : StoredData.None;

    private IEnumerable<EtcdUrl> Listeners =>
        [.. machine.Options.ListenClientUrls, .. machine.Options.ListenClientHttpUrls, .. machine.Options.ListenPeerUrls, .. machine.Options.ListenMetricsUrls];

    /// <summary>What the files say, and how this place differs from the one in the stored configuration.</summary>
    public SetupFacts Facts(SetupOrder order, string directory, MemberPlace? former, byte[]? keys)
    {
        // A copy drafts new settings. Then only data in the former place stands against it.
        MemberPlace held = order == SetupOrder.Copy && former is { HasServed: true } ? former : this;
        MemberPlace? edited = order == SetupOrder.Copy ? null : former;
        bool isInUse = machine.Files.Read(MachineLayout.Mark) is not null;
        return new SetupFacts(order, directory, held.Member.MemberDirectory)
        {
            IsConfigured = former is not null,
            Data = held.Data,
            IsFounding = held.IsFounding,
            FormerCluster = order == SetupOrder.Init && (former is null || IsFounding) && machine.Files.Mark is { } mark && mark.Token != Token ? HexId.Text(mark.ClusterId) : null,
            Address = edited is null || edited.Member.AdvertisePeerUrls.SequenceEqual(Member.AdvertisePeerUrls) ? AddressChange.None : AddressAfter(edited),
            Name = edited is null || edited.Member.Name == Member.Name ? NameChange.None : IsNameTaken() ? NameChange.Taken : NameChange.New,
            LeftBehind = edited is null ? null : LeftBehind(edited, getsData: order != SetupOrder.Init),
            IsSplit = new MemberFiles(OsFileSystem.Instance, Member).SeparateLog is not null || WrittenPaths.IsMountPoint(Member.MemberDirectory),
            Keys = keys is null ? GivenKeys.None : isInUse && machine.Files.Read(MachineLayout.ArchiveKeys)?.SequenceEqual(keys) == false ? GivenKeys.Conflicting : GivenKeys.Usable,
            HasArchive = machine.Options.Archive is not null,
        };
    }

    /// <param name="running">The same member with its former settings, which gives its ports up; null if it does not run.</param>
    public void RequireFreePorts(MemberPlace? running)
    {
        try
        {
            foreach (EtcdUrl url in Listeners.ExceptBy(running?.Listeners.Select(static url => url.Port) ?? [], static url => url.Port))
                MemberRun.RefuseTakenAddress(url, new SocketReuse(false, false));
        }
        catch (IOException taken)
        {
            throw new IOException($"{taken.Message}. Stop what listens there, or give another --port", taken);
        }
    }

    public bool HasDirectoriesOf(MemberPlace other) => IsSame(Member.MemberDirectory, other.Member.MemberDirectory) && IsSame(Member.EffectiveWalDirectory, other.Member.EffectiveWalDirectory);

    /// <summary>Machines may swap addresses, and NAT may hide one. Both together are a typing error.</summary>
    private AddressChange AddressAfter(MemberPlace former) =>
        machine.Files.Record?.Machines.Any(other => other.PeerUrl == machine.PeerUrl && other.Name != former.Member.Name) == true && !OwnAddress.IsOwn(EtcdUrl.Parse(machine.PeerUrl).Host)
            ? AddressChange.OfAnother
            : AddressChange.New;

    private bool IsNameTaken() => machine.Files.Record?.Machines.Any(other => other.Name == Member.Name && !Member.AdvertisePeerUrls.Contains(other.PeerUrl)) == true;

    /// <summary>The data must have left the former place. A copy may lack votes and writes that the member has acknowledged since.</summary>
    private (string From, string To)? LeftBehind(MemberPlace former, bool getsData)
    {
        if (getsData && Data == StoredData.None && former.Data == StoredData.None)
            return null;
        return Unless(HasDatabase && !former.HasDatabase, former.Member.MemberDirectory, Member.MemberDirectory)
            ?? Unless(HasLog && !former.HasLog, former.Member.EffectiveWalDirectory, Member.EffectiveWalDirectory);

        static (string, string)? Unless(bool hasMoved, string from, string to) => hasMoved || IsSame(from, to) ? null : (from, to);
    }

    private static bool IsSame(string path, string other) => Path.GetRelativePath(path, other) == ".";
}
