using Tenet.CommandLine;
using Tenet.Foundation.Files.Simulation;
using Tenet.Hosting.Settings;
using static Tenet.Reference.Tests.Page;
using MemberFlag = Tenet.Hosting.Settings.Flag;
using ToolFlag = Tenet.CommandLine.Flag;

namespace Tenet.Reference.Tests;

public sealed class CommandPageTests
{
    [Fact]
    public void The_page_of_tenet_has_every_flag()
    {
        Page page = new Page("tenet")
            .Add("The flags of a member. `--a-b` can also be the variable `ETCD_A_B`, but not both at once. [Operations](../../docs/operations/README.md#start-and-stop) has the configuration file and the exit codes.")
            .Add("The *setting* is the flag's key in the configuration of a .NET host, where [some defaults differ](../../docs/embedding-settings.md).");
        foreach (FlagGroup group in FlagTable.Groups)
            page.Add($"## {group.Title}").Table(["flag", "setting", "default", "meaning"], group.Flags.Select(Row));
        page.Add("## Feature gates").Add($"The values of `--feature-gates`, with their defaults:\n\n```text\n{FeatureGates.Help()}```");
        IEnumerable<MemberFlag> others = FlagTable.All.Except(FlagTable.Groups.SelectMany(static group => group.Flags));
        page.Add("## Flags of older versions of etcd").Table(["flag", "meaning"], others.Select(static flag => (string[])[Code($"--{flag.Name}"), Standing(flag)]));
        foreach (Command command in App.CommandTree.Create(App.Launcher.RunAsync).Root.Commands)
            Describe(page, command);
        page.AssertIsStoredAs("tenet");
    }

    [Fact]
    public void The_page_of_tenetctl_has_every_command() => Tool(
        Ctl.CommandTree.Create().Root,
        "It calls a running cluster, as etcdctl does. A global flag `--a-b` can also be the variable `ETCDCTL_A_B`. On Linux, commands that keep printing end by SIGPIPE when their reader is gone.");

    [Fact]
    public void The_page_of_tenetutl_has_every_command() =>
        Tool(Utl.Commands.CommandTree.Create(new SimFileSystem()).Root, "It works on snapshots, archives and the files of a stopped member, as etcdutl does.");

    private static string[] Row(MemberFlag flag) =>
        [Code($"--{flag.Name}"), flag.InsteadInHost is null ? Code($"Tenet:{flag.Setting}") : "none", Code(flag.Default), Plain(flag.Help)];

    private static string Standing(MemberFlag flag) => flag switch
    {
        { AliasOf: { } name } => $"The same as `--{name}`.",
        { Gate: { } gate } => $"The same as the feature gate {gate}.",
        { Standing: FlagStanding.Retired } => $"No effect, and a warning. {Plain(flag.Help)}",
        _ => "No effect, as in etcd.",
    };

    private static void Tool(Command root, string about)
    {
        Command[] commands = [.. root.Commands.Where(static command => command.IsListed)];
        Page page = new Page(root.Name)
            .Add($"{about} `{root.Name} --version` shows Tenet's own version.")
            .Add(string.Join(", ", commands.Select(command => $"[{command.Name}](#{root.Name}-{command.Name})")))
            .Add("## Global flags");
        AddFlags(page, root);
        foreach (Command command in commands)
            Describe(page, command);
        page.AssertIsStoredAs(root.Name);
    }

    private static void Describe(Page page, Command command)
    {
        page.Add($"{(command.Parent!.Parent is null ? "##" : "###")} {command.Path}").Add($"{Plain(command.Summary).TrimEnd('.')}.");
        string description = command.Summary.Contains(command.Description.Trim(), StringComparison.Ordinal) ? "" : command.Description.Trim();
        string[] help = [command.Run is null ? "" : $"{command.Parent.Path} {command.Use}", description, command.Example.TrimEnd()];
        if (help.Any(static part => part.Length > 0))
            page.Add($"```text\n{string.Join("\n\n", help.Where(static part => part.Length > 0))}\n```");
        AddFlags(page, command);
        foreach (Command below in command.Commands.Where(static below => below.IsListed))
            Describe(page, below);
    }

    /// <summary>The help of tenetctl hides the global flags, and shows them under <c>options</c>.</summary>
    private static void AddFlags(Page page, Command command) => page.Table(
        ["flag", "default", "meaning"],
        from flag in command.Flags.All.Concat(command.PersistentFlags.All).OrderBy(static flag => flag.Name, StringComparer.Ordinal)
        where flag != command.Help && (!flag.IsHidden || command.Parent is null)
        select (string[])[Code($"{flag.Label} {flag.Kind.TypeName}".Trim()), DefaultOf(flag), Plain(flag.Usage)]);

    private static string DefaultOf(ToolFlag flag) => flag.HasZeroDefault ? "" : Code(flag.DefaultText);
}
