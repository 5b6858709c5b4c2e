// A task that MSBuild compiles for .NET Standard 2.0 (Package.targets).
using System.IO;
using System.Text.RegularExpressions;
using Microsoft.Build.Framework;

/// <summary>Copies a page for readers without a checkout. Its links lead to the public repository, or name the file if there is none.</summary>
public sealed class PublishPage : Microsoft.Build.Utilities.Task
{
    [Required]
    public string Page { get; set; }

    /// <summary>The top of the repository.</summary>
    [Required]
    public string Root { get; set; }

    [Required]
    public string Output { get; set; }

    /// <summary>A paragraph for the top of the page.</summary>
    public string Notice { get; set; }

    public string SourceUrl { get; set; }

    public string Commit { get; set; }

    public override bool Execute()
    {
        string text = Regex.Replace(File.ReadAllText(Page), @"(?<image>!?)\[(?<text>[^\[\]]*)\]\((?!\w+:|#)(?<path>[^)#\s]+)(?<heading>#[^)\s]+)?\)", Rewrite);
        Directory.CreateDirectory(Path.GetDirectoryName(Output));
        File.WriteAllText(Output, string.IsNullOrEmpty(Notice) ? text : $"> {Notice}\n\n{text}");
        return true;
    }

    private string Rewrite(Match link)
    {
        string target = Path.GetFullPath(Path.Combine(Path.GetDirectoryName(Page), link.Groups["path"].Value));
        string path = target.Substring(Path.GetFullPath(Root).Length).Replace('\\', '/').TrimStart('/');
        if (string.IsNullOrEmpty(SourceUrl))
            return $"{link.Groups["text"]} (`{path}` in Tenet's source)";
        string view = link.Groups["image"].Length > 0 ? "raw" : "blob";
        return $"{link.Groups["image"]}[{link.Groups["text"]}]({SourceUrl.TrimEnd('/')}/{view}/{Commit}/{path}{link.Groups["heading"]})";
    }
}
