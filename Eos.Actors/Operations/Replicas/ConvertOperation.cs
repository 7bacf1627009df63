using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Scheduling;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Converts a file to another layout: new locations are chosen, the directory records the open, and the head of the new
/// locations copies the data.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ConvertOperation(ConvertFile request, VirtualIdentity who, OperationFacts facts)
    : ReplicaOperation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var ((path, found), end) = await FindFileAsync(request.Path);
        if (end is not null)
            return end;
        if (FileHolder.Recall(Op, found.Parent, found.Entry, Facts, Context) is { } recalled)
            return recalled;
        var file = found.Record;
        var content = file.Content;
        var serving = Serving(file);
        if (Validate(content, serving) is { } refusal)
            return Refuse(refusal, path);
        var (chosen, full) = Choose(found, serving[0]);
        if (full is not null)
            return Refuse(full, path);

        IoClass = IoClass.Background;
        var (target, unopened) = await OpenConversionAsync(found, request.Layout, chosen, Call);
        if (unopened is not null)
            return unopened;

        var order = new ReplicaOrder(
            chosen[0],
            Op,
            OrderKind.Convert,
            file.Id,
            Capability(path, found.Parent, file, serving)
        )
        {
            Target = target,
        };
        var sequel = new StoredJob(file.Id, "", new Conversion(request.Layout, "").TextFor(file.Id), file.Open, Op);
        var (failure, job) = await AwaitOrdersAsync([order], RunnerProtocol.Converter, sequel);
        if (failure is not null)
            return Refuse(failure, path);

        return new Arranged(
            Op,
            [.. chosen.Select(fs => new ReplicaWork(ReplicaDeed.Make, fs, serving[0]) { Job = job })]
        );
    }

    private Refusal? Validate(Content content, ImmutableArray<FsId> serving)
    {
        var layout = request.Layout;
        if (layout == content.Layout)
            return new Refusal(Errno.Exists, $"the file has layout {layout} already");
        if (layout.Checksum != content.Layout.Checksum)
            return new Refusal(Errno.Invalid, "a conversion cannot change the checksum type");
        if (CodedLayout.Against(layout) is { } bad)
            return bad;
        if (!layout.IsCoded && layout.Stripes > LayoutPolicy.MaxStripes)
            return new Refusal(
                Errno.Invalid,
                $"the number of replicas must be 1 to {LayoutPolicy.MaxStripes}, but is {layout.Stripes}"
            );
        return serving.Length < content.Layout.Needed || serving.IsEmpty
            ? new Refusal(
                Errno.NetworkUnreachable,
                $"{serving.Length} of the file's locations are online, but {content.Layout.Needed} are needed to read it"
            )
            : null;
    }

    /// <summary>Chooses new locations in the file's current space. They may include its current locations.</summary>
    private (ImmutableArray<FsId> Chosen, Refusal? Refusal) Choose(FoundFile found, FsId home)
    {
        var space = Facts.View().Filesystems[home].Report.Identity.Space;
        var wanted = PlacementRequest.For(space, request.Layout, found.Record.Content.Size, Facts.Turn) with
        {
            Excluded = found.Entry.Unlinked,
        };
        return Placement.Choose(wanted, Facts.Candidates);
    }
}
