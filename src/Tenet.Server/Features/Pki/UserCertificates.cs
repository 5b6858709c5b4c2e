using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Tenet.Protocol.Tenetpb;
using Tenet.State.Auth;

namespace Tenet.Server.Features.Pki;

/// <summary>The users' certificates in the cluster's record. Older versions keep only each CA's users and short-lived certificates, so those stay in step.</summary>
internal static class UserCertificates
{
    /// <summary>How many certificates of one user are listed. A revocation also ends the others.</summary>
    public const int ListedMax = 3;

    private const int PinDigits = 8;

    public static bool HasFiles(ClusterRecord record, string user) => record.TrustedCas().Any(ca => ca.Users.Contains(user));

    public static IEnumerable<string> Users(ClusterRecord record) => record.TrustedCas().SelectMany(static ca => ca.Users);

    /// <summary>The longest lifetime among a user's certificates. It is 0 if one lasts as long as its CA, and if an older version has left that open.</summary>
    public static long LongestSeconds(RecordedHolder holder) => holder switch
    {
        { ValidFrom: 0 } or { Certificates: [] } => 0,
        { Certificates: [_] } => holder.Seconds,
        _ => holder.Certificates[^1].LongestSeconds,
    };

    /// <summary>The newest certificate of each user, if it ends before its CA.</summary>
    public static IEnumerable<RecordedCertificate> ShortLived(ClusterRecord record) =>
        record.Ca.ShortLived.Concat(record.OldCa?.ShortLived.ExceptBy(record.Ca.Users, static issued => issued.User) ?? []);

    /// <returns>The certificate as PEM.</returns>
    /// <exception cref="System.Security.Cryptography.CryptographicException">The key is malformed, or the CA cannot sign.</exception>
    public static string Issue(ClusterRecord record, Authority authority, IssueRequest request, DateTimeOffset now)
    {
        // A namesake may have been deleted before there were revocations. Root's would also end the machines' files.
        if (!HasFiles(record, request.User) && request.User != AuthView.Root)
            StartAnew(record, request.User, now);
        TimeSpan lifetime = request.Seconds is 0 or > int.MaxValue ? TimeSpan.MaxValue : TimeSpan.FromSeconds(request.Seconds);
        PublicKey key = PublicKey.CreateFromSubjectPublicKeyInfo(request.PublicKey.Span, out _);
        string issued = authority.Issue(new Subject(request.User, [], IsClient: true), key, now, lifetime, new StampedSerial(NextStamp(record, now), Owner: null));
        NoteInHolder(HolderOf(record, request.User), request, issued, record.Ca);
        NoteInCa(record.Ca, request, now.ToUnixTimeSeconds());
        return issued;
    }

    public static void Revoke(ClusterRecord record, string user, DateTimeOffset now)
    {
        RecordedHolder holder = StartAnew(record, user, now);
        holder.WasRevoked = true;
        if (ShortLived(record).FirstOrDefault(issued => issued.User == user) is { } last)
            holder.Seconds = last.Expires - last.Issued;
        foreach (RecordedCa ca in record.TrustedCas())
            ca.DropUsers(listed => listed == user);
    }

    /// <summary>Drops all entries of these users. Members then refuse their certificates.</summary>
    public static void Unlist(ClusterRecord record, Func<string, bool> isOver)
    {
        foreach (RecordedCa ca in record.TrustedCas())
            ca.DropUsers(isOver);
        record.Holders.Drop(holder => isOver(holder.User));
        AbsentUsers.Drop(record, isOver);
    }

    /// <returns>What was dropped, under the CA's pin.</returns>
    public static RecordedCa DropUsers(this RecordedCa ca, Func<string, bool> isOver) =>
        new() { Pin = ca.Pin, Users = { ca.Users.Drop(isOver) }, ShortLived = { ca.ShortLived.Drop(issued => isOver(issued.User)) } };

    /// <summary>Revokes the files of the users that are deleted, and drops their entries.</summary>
    public static void Tidy(ClusterRecord record, Func<string, bool> exists, DateTimeOffset now)
    {
        AbsentUsers.Settle(record, exists);
        IEnumerable<string> holding = record.Holders.Where(static holder => holder.Certificates.Count > 0).Select(static holder => holder.User);
        foreach (string user in Users(record).Union(holding).Where(user => !exists(user)).ToArray())
            Revoke(record, user, now);

        // An older member would add a namesake to the CA's users, and only this entry would then stand against the old files.
        if (record.Machines.All(static machine => machine.Revokes))
            record.Holders.Drop(holder => !exists(holder.User) && holder.User != AuthView.Root);
        foreach (RecordedHolder holder in record.Holders.Where(holder => !exists(holder.User)))
            holder.Seconds = 0;
    }

    private static RecordedHolder StartAnew(ClusterRecord record, string user, DateTimeOffset now)
    {
        AbsentUsers.Drop(record, absent => absent == user);
        RecordedHolder holder = HolderOf(record, user);
        holder.ValidFrom = NextStamp(record, now);
        holder.Certificates.Clear();
        return holder;
    }

    /// <summary>The count orders one history whatever the clocks say. The time also covers certificates whose entries a restore has lost.</summary>
    private static long NextStamp(ClusterRecord record, DateTimeOffset now) => record.Stamp = Math.Max(record.Stamp + 1, now.ToUnixTimeMilliseconds());

    private static RecordedHolder HolderOf(ClusterRecord record, string user)
    {
        if (record.Holders.All(holder => holder.User != user))
            record.Holders.Add(new RecordedHolder { User = user });
        return record.Holders.First(holder => holder.User == user);
    }

    private static void NoteInHolder(RecordedHolder holder, IssueRequest request, string issued, RecordedCa ca)
    {
        using X509Certificate2 certificate = X509Certificate2.CreateFromPem(issued);
        DateTimeOffset end = certificate.NotAfter.ToUniversalTime();
        long earlier = LongestSeconds(holder);
        holder.Seconds = request.Seconds;
        holder.Certificates.Add(new IssuedCertificate { Serial = ByteString.CopyFrom(certificate.SerialNumberBytes.Span), Expires = end.ToUnixTimeSeconds(), Ca = ca.Pin[..PinDigits] });
        if (earlier > 0 && request.Seconds > 0)
            holder.Certificates[^1].LongestSeconds = Math.Max(earlier, request.Seconds);
        if (holder.Certificates.Count > ListedMax)
            holder.Certificates.RemoveAt(0);
    }

    private static void NoteInCa(RecordedCa ca, IssueRequest request, long now)
    {
        if (!ca.Users.Contains(request.User))
            ca.Users.Add(request.User);
        ca.ShortLived.Drop(issued => issued.User == request.User);
        if (request.Seconds > 0 && request.Seconds < ca.Expires - now)
            ca.ShortLived.Add(new RecordedCertificate { User = request.User, Issued = now, Expires = now + request.Seconds });
    }
}
