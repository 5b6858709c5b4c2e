using Tenet.CommandLine;
using Tenet.Ctl.Files;
using Tenet.Ctl.Usage;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Overview;

/// <summary>Writes the file of <c>status --bundle</c>, and says what it lacks.</summary>
internal static class StatusBundle
{
    /// <exception cref="CommandException">The file cannot be written.</exception>
    public static async Task WriteAsync(string path, HealthSurvey survey, HealthVerdict verdict, Func<SurveyedMember, Task<(MemberDetails, string)>> ask, OutputWriter notes)
    {
        (MemberDetails Details, string Lack)[] details = await Task.WhenAll(survey.Members.Select(ask));
        try
        {
            using PrivateFile file = new(path, ifSpecial: "Give --bundle the name of one");
            StatusJson.Write(file.Stream, survey, verdict, details);
            file.Stream.Finish();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(ExitCode.InputOutput, $"cannot write the bundle: {failure.Message}", failure);
        }

        notes.Line($"\nWrote {PrintedText.Name(path)}. It has names and addresses, but no secrets or values.");
        foreach ((JudgedMember member, (_, string lack)) in verdict.Members.Zip(details).Where(static pair => pair.Second.Lack.Length > 0))
            notes.Line(PrintedText.Sentence($"It lacks details of {member.Name}: {lack}"));
    }
}
