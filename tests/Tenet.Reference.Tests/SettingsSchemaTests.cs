using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Tenet.Hosting;
using Tenet.Hosting.Settings;

namespace Tenet.Reference.Tests;

/// <summary>Generates the JSON schema for appsettings.json. Like the host, it allows unknown keys.</summary>
public sealed class SettingsSchemaTests
{
    private const string Time = @"[-+]?(([0-9]*\.?[0-9]+(ns|us|µs|ms|s|m|h|d))+|([0-9]+\.)?[0-9]+(:[0-9]+){1,3}(\.[0-9]+)?)";

    private static readonly JsonSerializerOptions Readable = new() { WriteIndented = true, NewLine = "\n", Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    [Fact]
    public void The_schema_has_every_setting()
    {
        JsonObject settings = Properties(SectionKeys.Top);
        settings[SectionKeys.Client] = new JsonObject { ["description"] = "The settings of Tenet.Client, by the name of the client." };
        JsonObject schema = new()
        {
            ["$schema"] = "http://json-schema.org/draft-07/schema#",
            ["$comment"] = "Generated from the table of flags by ./dev reference.",
            ["type"] = "object",
            ["properties"] = new JsonObject { [TenetServerExtensions.Section] = Member() },
            ["definitions"] = new JsonObject
            {
                ["tenetMember"] = new JsonObject
                {
                    ["description"] = "The settings of a member of Tenet. A keyed member has them below its key.",
                    ["properties"] = settings,
                    ["additionalProperties"] = Member(),
                },
            },
        };
        Page.AssertIsStored("src/Tenet.Hosting/ConfigurationSchema.json", schema.ToJsonString(Readable) + "\n");
    }

    private static JsonObject Member() => new() { ["$ref"] = "#/definitions/tenetMember" };

    private static JsonObject Properties(IEnumerable<SectionKey> keys)
    {
        JsonObject properties = [];
        foreach (SectionKey key in keys.Where(static key => key.IsOffered))
            properties[key.Name] = key.Flag is { } flag ? Described(flag) : new() { ["type"] = OrNull("object"), ["properties"] = Properties(key.Below) };
        return properties;
    }

    private static JsonObject Described(Flag flag)
    {
        // The defaults of URLs and of the console are not those of the program.
        bool hasDefault = flag is { Default.Length: > 0, Kind: not FlagKind.Urls, Name: not "console" };
        string help = SectionKeys.Reword(flag.Help).Replace(" This flag is Tenet's own.", "").Replace(" See the list below.", "");
        JsonObject schema = Value(flag);
        schema["description"] = flag.Name switch
        {
            "memory-limit" => help.Split(" Default:")[0],
            "quota-backend-bytes" => help.Replace(", a negative value no limit", ""),
            _ => hasDefault ? $"{help} Default: {flag.Default}" : help,
        };
        return schema;
    }

    private static JsonObject Value(Flag flag) => flag switch
    {
        { Name: "feature-gates" } => new() { ["type"] = OrNull("object", "array", "string"), ["properties"] = Gates(), ["additionalProperties"] = false },
        { Shape: FlagShape.Map } => new() { ["type"] = OrNull("object", "array", "string"), ["additionalProperties"] = List() },
        { Shape: FlagShape.List } => List(),
        { Choices.Length: > 0 } => new() { ["enum"] = new JsonArray([.. flag.Choices.Select(static choice => (JsonNode)choice), null]) },
        { Unit: not null } => OrText("integer", $"[0-9]+|{Time}"),
        { Kind: FlagKind.Duration } => new() { ["type"] = OrNull("string"), ["pattern"] = $"^(0|{Time})?$" },
        { Kind: FlagKind.Switch } => Switch(),
        { Kind: FlagKind.Integer or FlagKind.Unsigned } => OrText("integer", "-?[0-9]+"),
        _ => new() { ["type"] = OrNull("string", "number") },
    };

    private static JsonObject Gates() => new(FeatureGates.Read(new FlagValues()).Keys.Select(static gate => KeyValuePair.Create(gate, (JsonNode?)Switch())));

    private static JsonObject Switch() => OrText("boolean", "[Tt]rue|[Ff]alse");

    private static JsonObject List() => new() { ["type"] = OrNull("array", "string"), ["items"] = new JsonObject { ["type"] = "string" } };

    private static JsonObject OrText(string type, string pattern) => new() { ["type"] = OrNull(type, "string"), ["pattern"] = $"^({pattern})?$" };

    private static JsonArray OrNull(params string[] types) => new([.. types.Append("null").Select(static type => (JsonNode)type)]);
}
