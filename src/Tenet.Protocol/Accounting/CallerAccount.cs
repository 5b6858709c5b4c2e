namespace Tenet.Protocol.Accounting;

/// <summary>A user, a certificate's name or an address: the unit that gets a fair share.</summary>
/// <param name="name">The kind and the name, such as <c>user:alice</c>.</param>
internal sealed class CallerAccount(string name)
{
    private long _held;

    public string Name => name;

    /// <summary>The memory that its calls and connections hold.</summary>
    public long Held => Volatile.Read(ref _held);

    /// <summary>The number of open connections that have carried its calls. Guarded by the lock of <see cref="UsageLedger"/>.</summary>
    public int Connections { get; set; }

    public static string OfUser(string user) => "user:" + user;

    public static string OfCertificate(string commonName) => "cert:" + commonName;

    public static string OfAddress(string address) => "address:" + address;

    public void Add(long bytes) => Interlocked.Add(ref _held, bytes);
}
