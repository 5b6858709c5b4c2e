using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Logging;
using Tenet.Server;
using Tenet.Server.Auth;
using Tenet.Server.Features.Pki;
using Tenet.State.Auth;
using Tenet.State.Auth.Passwords;

namespace Tenet.Fuzz.Parsers;

/// <summary>A damaged token names nobody else, and a damaged hash fits no other password.</summary>
internal sealed class TokenTarget : ParserTarget
{
    private const string Claims = """{"exp":4000000000,"nbf":1,"revision":7,"username":"ann","tenet_login":"00"}""";

    private static readonly byte[] Secret = Encoding.ASCII.GetBytes(new string('s', 32));

    public override string Summary => "login and join tokens, their keys, hashes of passwords";

    public override int CasesInTests => 500;

    protected override IEnumerable<Row> MakeRows()
    {
        VirtualClock clock = new(SampleAuthority.Now);
        JwtTokens jwt = new(Options("HS256", "priv-key", Secret), clock, NoLog.Instance);
        SimpleTokens simple = new(clock, TimeSpan.FromMinutes(5));
        SampleAuthority edwards = SampleAuthority.Edwards();
        return
        [
            Text("JWT", [Signed(Encoding.UTF8.GetBytes(Claims))], token => Who(jwt, token) is { IsNobody: false } who && Holds(who is ("ann", 7), "a token names whom it was signed for")),
            Utf8("signed claims", [Claims], claims => Who(jwt, Signed(claims)).User),
            Text("simple token", ["abcdefghijklmnop.17"], token => Holds(Who(simple, token).IsNobody, "only a login makes a token") && simple.IndexOf(token) > 0),
            Text("join token", [$"tenet1.{1:x8}.{2:x32}.{3:x64}@a.test:2380,[::1]:2380"], static text => JoinToken.Find(text)?.Text),
            Key("priv-key", "PRIVATE KEY", edwards.PrivateKey),
            Key("pub-key", "PUBLIC KEY", edwards.PublicKey),
            new("serial number", [new StampedSerial(7, StampedSerial.OwnerOf($"{1:x64}")).Draw()], static bytes => StampedSerial.Read(bytes)),
            Utf8("bcrypt", [Bcrypt.Hash("right"u8, Bcrypt.CostMin, new byte[Bcrypt.SaltLength])], static hash => RefusesWrongPassword(hash)).Or<OperationCanceledException>(),
        ];
    }

    private static bool RefusesWrongPassword(byte[] hash)
    {
        // A damaged cost can ask for days.
        int pauses = 0;
        return Holds(!Bcrypt.Verify("wrong"u8, hash, () => new CancellationToken(canceled: ++pauses > 20).ThrowIfCancellationRequested()), "a wrong password is refused");
    }

    private static Row Key(string option, string label, byte[] sample) =>
        new Row(option, [sample], key => Options("EdDSA", option, Encoding.ASCII.GetBytes(PemEncoding.WriteString(label, key)))) { Damage = DerMutator.Damage }.Or<MemberStartException>();

    private static JwtOptions Options(string method, string option, byte[] key)
    {
        SimFileSystem disk = new();
        disk.WriteFile("/key", key);
        return JwtOptions.Read(new Dictionary<string, string> { ["sign-method"] = method, [option] = "/key" }, disk, NoLog.Instance);
    }

    private static AuthIdentity Who(TokenIssuer issuer, string token) => issuer.IdentifyAsync(token, new AuthView()).AsTask().GetAwaiter().GetResult();

    private static string Signed(byte[] claims)
    {
        string text = Base64Url.EncodeToString("""{"alg":"HS256","typ":"JWT"}"""u8) + "." + Base64Url.EncodeToString(claims);
        return $"{text}.{Base64Url.EncodeToString(HMACSHA256.HashData(Secret, Encoding.ASCII.GetBytes(text)))}";
    }
}
