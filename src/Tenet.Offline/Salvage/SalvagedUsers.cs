using System.Text;
using Google.Protobuf;
using Tenet.CommandLine;
using Tenet.Foundation.Randomness;
using Tenet.Foundation.Text;
using Tenet.Protocol.Authpb;
using Tenet.State.Auth;
using Tenet.State.Auth.Passwords;
using Tenet.State.Backends;

namespace Tenet.Offline.Salvage;

/// <summary>Makes sure that damage gives nobody a right, and that root can still log in.</summary>
internal sealed class SalvagedUsers(Backend backend, Doubts doubts, SalvageOptions options, SalvageReport report)
{
    private const int PasswordBytes = 16;

    /// <summary>A token has the revision of the users at its login, and that may be one that is lost.</summary>
    private const ulong RevisionBump = 1_000_000_000;

    /// <returns>Root's new password; null if it needs none.</returns>
    public string? Close()
    {
        AuthView found = AuthStore.Read(backend);
        bool isDoubtful = doubts.OfUsers || doubts.OfEverything;

        // Authentication cannot be on without a user.
        bool mayBeOn = found.UserNames.Any() || doubts.LacksUsers || ((doubts.OfEnd || (doubts.OfUsers && !doubts.OfRoot)) && !options.KeepsDoubtfulUsers);
        if (!found.Enabled && !(isDoubtful && mayBeOn))
            return null;
        if (!found.Enabled)
            report.Warnings.Add("cannot tell whether authentication was on, so it is on. 'tenetctl auth disable' switches it off");
        AuthRecords.PutEnabled(backend, enabled: true);
        if (isDoubtful || doubts.LacksUsers)
            AuthRecords.PutRevision(backend, found.Revision + RevisionBump);
        if (isDoubtful && options.KeepsDoubtfulUsers)
            report.Warnings.Add("the users and roles are kept, but may have rights or passwords that they did not have. Check each one");
        else if (isDoubtful)
            Drop(found);
        return AuthStore.Read(backend).HasRole(AuthView.Root, AuthView.Root) ? null : AddRoot();
    }

    private static string Names(IEnumerable<string> names) => string.Join(", ", names.Select(static name => GoQuote.Bytes(ByteText.Encode(name))).DefaultIfEmpty("none"));

    private void Drop(AuthView found)
    {
        // In a damaged file, a record can have another name than its key.
        using BackendRead read = backend.OpenRead();
        foreach (Bucket bucket in (Bucket[])[Bucket.AuthUsers, Bucket.AuthRoles])
        {
            for (BackendCursor records = read.Scan(bucket, []); records.MoveNext();)
                backend.Delete(bucket, records.Key);
        }

        report.Warnings.Add(
            $"the users ({Names(found.UserNames)}) and roles ({Names(found.RoleNames)}) are left out, because nothing confirms their rights. --keep-doubtful-users keeps them as they are");
    }

    private string AddRoot()
    {
        string password = Convert.ToHexStringLower(SecureRandom.Bytes(PasswordBytes));
        string hash = Bcrypt.Hash(Encoding.ASCII.GetBytes(password), Bcrypt.CostDefault, SecureRandom.Bytes(Bcrypt.SaltLength));
        ByteString root = ByteString.CopyFromUtf8(AuthView.Root);
        AuthRecords.Put(backend, new User { Name = root, Password = ByteString.CopyFromUtf8(hash), Roles = { AuthView.Root }, Options = new() });
        AuthRecords.Put(backend, new Role { Name = root });
        report.Warnings.Add($"root has a new password, which is in {options.PasswordPath}");
        return password;
    }
}
