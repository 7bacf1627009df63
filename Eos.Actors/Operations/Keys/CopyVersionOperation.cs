using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Stages a copy of the current version of a key, before a file protocol changes or renames the file. The directory
/// makes the copy an earlier version: see <see cref="KeyHistory.Preserve"/>.
/// </summary>
internal sealed class CopyVersionOperation : ReplicaOperation
{
    private readonly Head _head;
    private readonly KnownPlace _directory;
    private readonly DirectoryId _home;
    private readonly FileEntry _entry;

    private CopyVersionOperation(
        Head head,
        KnownPlace directory,
        DirectoryId home,
        FileEntry entry,
        OperationFacts facts
    )
        : base(head, RecycleBin.Keeper, facts) => (_head, _directory, _home, _entry) = (head, directory, home, entry);

    /// <summary>Whether the copy goes to the recycle bin, so that it needs no quota.</summary>
    private bool IsForBin { get; init; }

    /// <param name="directory">The directory in which to create the copy.</param>
    /// <param name="home">The directory that contains the file.</param>
    /// <param name="asker">The operation id to put into an error response.</param>
    /// <returns>The id of the copy.</returns>
    public static async Task<Result<FileId?>> CopyAsync(
        KnownPlace directory,
        DirectoryId home,
        FileEntry entry,
        OpId asker,
        OperationFacts facts,
        IOperationContext context,
        bool isForBin = false
    ) =>
        FileHolder.Recall(asker, home, entry, facts, context) is { } recalled
            ? new Result<FileId?>(recalled)
            : await facts.OwnIds.UseAsync(RecycleBin.Keeper.Caller, call =>
                new CopyVersionOperation(
                    new Head(call.Op, call.AnsweredBelow, Claim.Nobody),
                    directory,
                    home,
                    entry,
                    facts
                )
                {
                    IsForBin = isForBin,
                }.RunAsync(context)
            ) switch
            {
                Redirect copy => new Result<FileId?>(copy.File, null),
                Refused refused => refused with { Op = asker },
                _ => new Result<FileId?>(
                    new Unknown(
                        asker,
                        $"{directory.Path.Child(entry.Name)}: {SubjectOf(isForBin)} could not be copied yet"
                    )
                ),
            };

    /// <summary>The name is fixed, so a retry replaces the copy left by a failed attempt.</summary>
    public static string StagedNameOf(FileRecord file) => $"{ObjectNames.Unpublished}{file.Id}";

    protected override async Task<IFinal> RunAsync()
    {
        var (file, path) = (_entry.File, _directory.Path.Child(_entry.Name));
        if (file.IsOffline())
            return Refuse(Errno.NoMedium, $"{path}: its S3 version is on tape only; stage it first");

        var space = SpaceAttributes.SpaceOf(_directory.Record.Attributes) is { Length: > 0 } named
            ? named
            : Facts.Settings.Usual.Space;
        if (!IsForBin && await Quota.AskVolumeLeftAsync(_directory, space, file.Owner) < Usage.Measure(file).Physical)
            return Refuse(Errno.QuotaExceeded, $"{path}: not enough quota to keep its S3 version");

        var staged = _directory.Path.Child(StagedNameOf(file));
        var upload = new OpenWrite(_head, $"{staged}", file.Content.Size, Overwrite: true, null)
        {
            Options = NoOptions.Add("eos.versioning", "0"),
        };
        var answer = await new OpenWriteOperation(upload, Who, Facts) { Modified = file.Times.Modified }.RunAsync(
            Context
        );
        if (answer is not Redirect target)
            return answer;

        var source = Capability(path, _home, file, Serving(file));
        var order = new ReplicaOrder(target.Locations[0], Facts.NewOp(), OrderKind.Convert, target.File, source)
        {
            Target = target.Capability,
        };
        if (await Context.OrderAsync([order]) is [{ IsDone: true }])
            return target;

        Context.TellDirectory(
            new FstProtocol.AbandonOpen(_directory.Directory, Facts.NewOp(), target.Open, target.File)
        );
        return Refuse(Errno.TryAgain, $"{path}: {SubjectOf(IsForBin)} could not be copied");
    }

    private static string SubjectOf(bool isForBin) => isForBin ? "its data for the recycle bin" : "its S3 version";
}
