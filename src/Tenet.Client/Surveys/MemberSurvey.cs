namespace Tenet.Client.Surveys;

/// <summary>
/// Asks the addresses of members at the same time, so that a silent one holds up no other. A caller brings its question, and says from the answers so
/// far whose answers it still wants: a member list adds addresses, and finding the right member ends the survey.
/// </summary>
/// <param name="ask">Asks one address through <see cref="MemberCall"/>, with a time limit. Silence is an answer too.</param>
internal sealed class MemberSurvey<TAnswer>(Func<string, Task<TAnswer>> ask)
{
    private readonly Dictionary<string, Task<TAnswer>> _questions = [];
    private readonly List<string> _urls = [];

    /// <summary>The addresses that were asked.</summary>
    public IEnumerable<string> Urls => _urls;

    /// <summary>The answers at the last look, in the order of the questions. They hold still while the caller judges them.</summary>
    public IReadOnlyList<TAnswer> Answers { get; private set; } = [];

    /// <summary>Asks without waiting. Earlier answers of these addresses are replaced.</summary>
    public void Ask(IEnumerable<string> urls)
    {
        foreach (string url in urls.Distinct())
        {
            if (!_questions.ContainsKey(url))
                _urls.Add(url);
            _questions[url] = ask(url);
        }
    }

    /// <summary>Waits until all wanted addresses have answered, and asks those that are new. Other questions stay open.</summary>
    /// <param name="wanted">Is called again whenever a wanted answer has joined <see cref="Answers"/>.</param>
    /// <param name="end">Ends the wait early.</param>
    public async Task CollectAsync(Func<IEnumerable<string>> wanted, Task? end = null)
    {
        while (true)
        {
            string[] answered = [.. Urls.Where(url => _questions[url].IsCompleted)];
            Answers = await Task.WhenAll(answered.Select(url => _questions[url])).ConfigureAwait(false);
            string[] awaited = [.. wanted().Except(answered)];
            if (awaited.Length == 0 || end is { IsCompleted: true })
                return;
            Ask(awaited.Where(url => !_questions.ContainsKey(url)));
            IEnumerable<Task> open = awaited.Select(url => _questions[url]);
            await Task.WhenAny(end is null ? open : open.Append(end)).ConfigureAwait(false);
        }
    }

    /// <summary>Waits until no question is open.</summary>
    public async Task FinishAsync() => Answers = await Task.WhenAll(_urls.Select(url => _questions[url])).ConfigureAwait(false);
}
