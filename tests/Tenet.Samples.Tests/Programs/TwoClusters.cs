#:sdk Microsoft.NET.Sdk.Web
#:package Tenet.Client@2026.*-*
using Tenet.Client;

WebApplicationBuilder builder = WebApplication.CreateBuilder();
builder.Configuration["ConnectionStrings:orders"] = args[0];
builder.Configuration["ConnectionStrings:stock"] = args[1];
builder.AddTenetClient("orders");
builder.AddKeyedTenetClient("stock");
await using WebApplication app = builder.Build();
TenetClient orders = app.Services.GetRequiredService<TenetClient>();
TenetClient stock = app.Services.GetRequiredKeyedService<TenetClient>("stock");
for (int i = 0; i < 20; i++)
    await orders.Kv.PutAsync($"order/{i}", "apples");
await stock.Kv.PutAsync("stock/apples", "80");
foreach (TenetClient cluster in new[] { orders, stock })
    Console.WriteLine((await cluster.Kv.RangeAsync(KeyRange.Prefix("order/"))).Items.Count + (await cluster.Kv.RangeAsync(KeyRange.Prefix("stock/"))).Items.Count);

// It prints:
// 20
// 1
