using System.Text.Json.Nodes;
using Tenet.Undo.Kubernetes;

namespace Tenet.Ctl.Tests.Values;

/// <summary>Does for tenetctl's decoder what kubernetes-pairs.mjs does for the console's.</summary>
internal static class KubernetesPairs
{
    /// <summary>Each NAME.pb of a directory must read as Kubernetes' own NAME.json.</summary>
    public static void AssertEqual(string directory)
    {
        using Stream table = File.OpenRead(Path.Combine(SourceTree.Root, "src/Tenet.Console/Pages/kubernetes-fields.json"));
        KubernetesDecoder decoder = new(new KubernetesSchema(table));
        string[] files = Directory.GetFiles(directory, "*.pb");
        Assert.NotEmpty(files);
        Assert.All(files, file =>
        {
            JsonNode expected = JsonNode.Parse(File.ReadAllText(Path.ChangeExtension(file, "json")))!;

            // The API server adds the key's revision when it reads an object.
            expected["metadata"]!.AsObject().Remove("resourceVersion");
            JsonNode? actual = decoder.TryRead(File.ReadAllBytes(file));
            Assert.True(JsonNode.DeepEquals(expected, actual), $"{expected.ToJsonString()}\nwas read as\n{actual?.ToJsonString()}");
        });
    }
}
