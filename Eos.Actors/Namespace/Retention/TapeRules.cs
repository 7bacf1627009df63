using System.Collections.Immutable;
using System.Globalization;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Changes the tape state of a file. See <see cref="TapeCopy"/>.</summary>
/// <param name="File">The id of the file that must have the name.</param>
[Message("dir.change-tape")]
internal sealed partial record ChangeTape(
    DirectoryId Directory,
    Call Call,
    string Name,
    [Field(4)] FileId File,
    [Field(5)] TapeStep Step,
    [Field(6)] string Text
) : INamedCommand
{
    /// <summary>The filesystem to evict from, or null for all.</summary>
    [Field(7)]
    public FsId? Fs { get; init; }

    LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForAccess;

    Decision ICommand.Decide(DirectoryState directory, Facts facts) => TapeRules.Decide(directory, this, facts);
}

/// <summary>Decides on tape operations. Data is evicted from disk only if the same data is on tape.</summary>
internal static class TapeRules
{
    private const int MaxRequests = 64;
    private const int MaxTextLength = 1024;

    public static Decision Decide(DirectoryState s, ChangeTape c, Facts facts)
    {
        if (s.Entries.Find(c.Name) is not FileEntry { File: { IsLink: false } file } || file.Id != c.File)
            return c.Refuse(Errno.NoEntry, $"no such file '{c.Name}'");
        if (Validate(c.Call.Caller, s.Self!, c.Step) is { } denied)
            return c.Refuse(denied);
        if (c.Text.Length > MaxTextLength)
            return c.Refuse(Errno.TooBig, $"the text exceeds the limit of {MaxTextLength} characters");
        return c.Step switch
        {
            TapeStep.Stage => Stage(c, file, facts),
            TapeStep.Abort when file.Requests().Contains(c.Text) => SetWaitingRequests(
                c,
                [.. file.Requests().Except([c.Text])],
                facts
            ),
            TapeStep.Abort => c.Refuse(Errno.Invalid, $"request '{c.Text}' is not waiting for this file"),
            TapeStep.Evict or TapeStep.EvictNow => Evict(s, c, file, facts),
            TapeStep.Archived when c.Text == TapeCopy.VersionOf(file) => ChangeAttributes(
                c,
                facts,
                [(TapeCopy.CopyKey, c.Text), (TapeCopy.ArchiveErrorKey, null)]
            ),
            TapeStep.Archived => c.Refuse(
                Errno.Stale,
                $"the file's version is {TapeCopy.VersionOf(file)}, not '{c.Text}'"
            ),
            TapeStep.ArchiveFailed => ChangeAttributes(c, facts, [(TapeCopy.ArchiveErrorKey, Reason(c))]),
            TapeStep.RetrieveFailed => ChangeAttributes(
                c,
                facts,
                [(TapeCopy.RetrieveErrorKey, Reason(c)), (TapeCopy.RequestsKey, null), (TapeCopy.RequestTimeKey, null)]
            ),
            _ => c.Refuse(Errno.Invalid, $"unknown tape step {c.Step}"),
        };
    }

    /// <summary>Requires <c>p</c> in the directory's <c>sys.acl</c>; only admins may report results.</summary>
    public static Refusal? Validate(Caller caller, DirectoryRecord directory, TapeStep step) =>
        !caller.IsPrivileged && step is TapeStep.Archived or TapeStep.ArchiveFailed or TapeStep.RetrieveFailed
            ? new Refusal(Errno.NotPermitted, "only administrators can report results for the tape system")
            : Authorization.Authorize(caller, EntryAction.Prepare, directory, null).Denial;

    private static Decision Stage(ChangeTape c, FileRecord file, Facts facts)
    {
        if (c.Text.Length == 0 || c.Text.Any(letter => char.IsWhiteSpace(letter) || char.IsControl(letter)))
            return c.Refuse(
                Errno.Invalid,
                "a request id must not be empty or contain whitespace or control characters"
            );
        if (file.IsOnDisk())
            return ChangeAttributes(c, facts, [(TapeCopy.EvictCounterKey, FormatNumber(file.HolderCount() + 1))]);
        if (!file.IsOnTape())
            return c.Refuse(Errno.NoData, "the file is neither on disk nor on tape");
        string[] requests = [.. file.Requests().Union([c.Text])];
        return requests.Length > MaxRequests
            ? c.Refuse(Errno.TooManyUsers, $"{MaxRequests} requests are already waiting for this file")
            : SetWaitingRequests(c, requests, facts, since: file.Attributes.GetValueOrDefault(TapeCopy.RequestTimeKey));
    }

    /// <param name="since">The arrival time of the first request, or null for now.</param>
    private static Decision SetWaitingRequests(ChangeTape c, string[] requests, Facts facts, string? since = null)
    {
        if (requests.Length == 0)
            return ChangeAttributes(c, facts, [(TapeCopy.RequestsKey, null), (TapeCopy.RequestTimeKey, null)]);
        (string, string?)[] more =
            c.Step == TapeStep.Stage
                ?
                [
                    (TapeCopy.RequestTimeKey, since ?? FormatNumber(facts.Now.Seconds)),
                    (TapeCopy.RetrieveErrorKey, null),
                ]
                : [];
        return ChangeAttributes(c, facts, [(TapeCopy.RequestsKey, string.Join(' ', requests)), .. more]);
    }

    private static Decision Evict(DirectoryState s, ChangeTape c, FileRecord file, Facts facts)
    {
        if (!file.IsOnTape())
            return c.Refuse(Errno.Invalid, "the file has no copy on tape");
        if (c.Step == TapeStep.Evict && file.ReleasedRequests().Contains(c.Text))
            return Decision.Answer(c.Done());
        if (c.Step == TapeStep.Evict && file.HolderCount() > 1)
            return Release(c, file, facts);
        if (WriterRules.FindOpen(s, c.Name) is not null && !file.Content.Locations.IsEmpty)
            return c.Refuse(Errno.Busy, "the file is being written");
        if (FillRules.ValidateNoFill(file) is { } filling)
            return c.Refuse(Errno.Busy, filling.Text);
        if (c.Fs is { } only && !file.Content.Locations.Contains(only))
            return c.Refuse(Errno.NoEntry, $"the file has no replica on filesystem {only}");
        // An empty file keeps its replicas, because it cannot be read without one.
        var dropped =
            file.Content.Size == 0 ? [] : file.Content.Locations.RemoveAll(fs => c.Fs is { } one && fs != one);
        var change = ChangeAttributes(
            c,
            facts,
            c.Fs is null ? [(TapeCopy.EvictCounterKey, null), (TapeCopy.ReleasedKey, null)] : []
        );
        return change with
        {
            Events =
            [
                .. change.Events,
                .. dropped.Select(fs => new ReplicaDetached(c.StampAt(facts), c.Name, file.Id, fs)),
            ],
            Effects = [.. dropped.Select(fs => DeletionRules.Order(fs, c.Directory, file.Id))],
        };
    }

    /// <summary>Releases one hold and records the REST request id, so that a retry cannot release another.</summary>
    private static Decision Release(ChangeTape c, FileRecord file, Facts facts)
    {
        var counter = (TapeCopy.EvictCounterKey, FormatNumber(file.HolderCount() - 1));
        if (!Guid.TryParseExact(c.Text, "D", out _))
            return ChangeAttributes(c, facts, [counter]);

        var released = file.ReleasedRequests().Append(c.Text).TakeLast(MaxRequests);
        return ChangeAttributes(c, facts, [counter, (TapeCopy.ReleasedKey, string.Join(' ', released))]);
    }

    /// <param name="changes">The attributes to set. A null value removes the attribute.</param>
    private static Decision ChangeAttributes(ChangeTape c, Facts facts, (string Key, string? Value)[] changes)
    {
        var set = changes
            .Where(change => change.Value is not null)
            .ToImmutableSortedDictionary(one => one.Key, one => one.Value!, StringComparer.Ordinal);
        ImmutableArray<string> removed =
        [
            .. changes.Where(change => change.Value is null).Select(change => change.Key),
        ];
        return Decision.Accept(new AttributesChanged(c.StampAt(facts), c.Name, set, removed), c.Done());
    }

    private static string Reason(ChangeTape c) => c.Text.Length > 0 ? c.Text : "the tape system gave no reason";

    private static string FormatNumber(long value) => value.ToString(CultureInfo.InvariantCulture);
}
