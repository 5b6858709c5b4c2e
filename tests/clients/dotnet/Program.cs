// dotnet-etcd as a client of ../tokens.sh.
using System.Globalization;
using dotnet_etcd;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;

// The library does not read a token's expiry, so it must be told a shorter time.
using EtcdClient client = new(
    args[0], "app", "secret", configureChannelOptions: static channel => channel.Credentials = ChannelCredentials.Insecure, tokenCacheDuration: TimeSpan.FromSeconds(1));
LeaseGrantResponse lease = await client.LeaseGrantAsync(new LeaseGrantRequest { TTL = long.Parse(args[1], CultureInfo.InvariantCulture) });
await client.PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("/app/held/dotnet"), Lease = lease.ID });
await await Task.WhenAny(client.LeaseKeepAlive(lease.ID, CancellationToken.None), Task.Run(WatchAsync));

async Task WatchAsync()
{
    while (await Console.In.ReadLineAsync() is { } line)
        await client.WatchAsync(new WatchRequest { CreateRequest = new() { Key = ByteString.CopyFromUtf8(line.Split(' ')[1]), StartRevision = 1 } }, Print);
}

static void Print(WatchResponse response)
{
    if (response.Canceled)
        Console.WriteLine(response.CancelReason);
    foreach (Mvccpb.Event change in response.Events)
        Console.WriteLine($"PUT\n{change.Kv.Key.ToStringUtf8()}\n{change.Kv.Value.ToStringUtf8()}");
}
