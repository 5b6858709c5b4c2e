#:sdk Microsoft.NET.Sdk.Web
#:package Tenet.Orleans@2026.*-*
#:package Microsoft.Orleans.Server@10.4.2
using Tenet.Client;

WebApplicationBuilder builder = WebApplication.CreateBuilder();
builder.Logging.ClearProviders();
builder.Configuration["ConnectionStrings:etcd"] = args[0];
builder.WebHost.UseUrls("http://127.0.0.1:0");
builder.AddTenetClient("etcd");
builder.UseOrleans(silo => silo.UseTenetClustering());
await using WebApplication app = builder.Build();
await app.StartAsync();
Console.WriteLine(await app.Services.GetRequiredService<IGrainFactory>().GetGrain<IGreeter>("ann").GreetAsync());
RangeResult silos = await app.Services.GetRequiredService<TenetClient>().Kv.RangeAsync(KeyRange.Prefix("orleans/"));
Console.WriteLine($"silos: {silos.Items.Count(key => key.ValueText.Contains("Active"))}");
await app.StopAsync();

public interface IGreeter : IGrainWithStringKey
{
    Task<string> GreetAsync();
}

public sealed class Greeter : Grain, IGreeter
{
    public Task<string> GreetAsync() => Task.FromResult($"hello, {this.GetPrimaryKeyString()}");
}

// It prints:
// hello, ann
// silos: 1
