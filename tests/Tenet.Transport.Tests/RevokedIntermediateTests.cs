using System.Numerics;
using System.Security.Cryptography.X509Certificates;

namespace Tenet.Transport.Tests;

/// <summary>As in etcd, the revocation list applies to every certificate that a client presents.</summary>
public sealed class RevokedIntermediateTests
{
    [Fact]
    public async Task A_client_of_a_revoked_intermediate_CA_is_refused()
    {
        await using TlsFixture tls = new();
        using TestAuthority middle = new(tls.Scratch, "middle", tls.Authority);
        TestPair bob = middle.Issue("bob", "bob");
        await File.AppendAllTextAsync(bob.CertFile, "\n" + middle.Pem);
        Uri uri = await tls.ListenAsync(tls.Mutual with { CrlFile = tls.Authority.Revoke("crl.der") });
        Assert.Equal("hello bob", await tls.GreetAsync(uri, bob));

        using X509Certificate2 intermediate = X509Certificate2.CreateFromPem(middle.Pem);
        tls.Authority.Revoke("crl.der", new TestPair(middle.File, "", new BigInteger(intermediate.SerialNumberBytes.Span, isBigEndian: true)));
        Assert.Equal("", await tls.GreetAsync(uri, bob));
        await tls.Log.LineAsync(" revoked");
    }
}
