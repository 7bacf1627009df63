using System.Collections.Immutable;
using static Eos.Kv.SystemProtocol;

namespace Eos.Journal;

/// <summary>
/// Reads the configuration in pages, because it may not fit in one message. If the version changes between pages, it
/// then reads the changes since the first page, and starts again only if the metadata store does not have them.
/// </summary>
/// <param name="ask">Requests one page from the metadata store.</param>
/// <param name="answered">Called once, with all keys or with an error.</param>
internal sealed class PagedConfigurationReader(
    ReadConfiguration question,
    Action<ReadConfiguration, Action<IAnswer>> ask,
    Action<IAnswer> answered
)
{
    public const int PageBytes = 1 << 20;

    private const int MaxTries = 16;

    private ulong _version;
    private int _tries;

    public void Begin() => ask(question with { MaxBytes = PageBytes }, HandleFirstPage);

    private void HandleFirstPage(IAnswer answer)
    {
        if (answer is not ConfigurationRead { Values: { } rows, More: true } page)
            answered(answer);
        else if (_tries++ >= MaxTries)
            answered(new KvClient.Unknown("the configuration changes faster than it can be read"));
        else
        {
            _version = page.Version;
            Continue(page, rows);
        }
    }

    /// <param name="rows">The rows of all pages so far.</param>
    private void Continue(ConfigurationRead page, ImmutableSortedDictionary<string, string> rows)
    {
        if (page.More)
            ask(question with { UnlessVersion = null, MaxBytes = PageBytes, After = page.Last }, HandlePage);
        else if (page.Version != _version)
            ask(question with { UnlessVersion = _version, MaxBytes = PageBytes, AcceptsChanges = true }, HandleChanges);
        else
            answered(new ConfigurationRead(_version, rows));

        void HandlePage(IAnswer answer)
        {
            if (answer is ConfigurationRead { Values: { } more } next)
                Continue(next, rows.SetItems(more));
            else
                answered(answer);
        }

        void HandleChanges(IAnswer answer)
        {
            if (answer is ConfigurationRead { Values: null } changes)
                answered(new ConfigurationRead(changes.Version, changes.ApplyTo(rows)));
            else
                HandleFirstPage(answer);
        }
    }
}
