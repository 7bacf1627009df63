using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;

namespace Eos.Services;

/// <summary>
/// Raises the files that have one replica after <c>config replicas</c>. It walks until a pass finds nothing to change,
/// because files move and uploads end during a walk. Mutable; owned by one service.
/// </summary>
/// <param name="files">The source of all files.</param>
internal sealed class RaisedReplicas(FileSource files, TimeSpan interval)
{
    /// <summary>How long an upload from before the command can take. A later file has chosen its layout.</summary>
    private static readonly TimeSpan MaxUploadTime = TimeSpan.FromDays(1);

    private bool _hasRaised;
    private long? _finished;

    /// <summary>Returns the time of the command in Unix seconds, or null if no files are to be raised.</summary>
    public static long? OrderedAt(ServiceContext facts) =>
        Digits.TryParse(facts.Instance[DefaultReplicas.Section, DefaultReplicas.RaisingKey], out ulong seconds)
            ? (long)seconds
            : null;

    public IEnumerable<Source> Sources(ServiceContext facts)
    {
        if (OrderedAt(facts) is not { } ordered || ordered == _finished)
            yield break;

        var latest = Instant.Epoch + TimeSpan.FromSeconds(ordered) + MaxUploadTime;
        yield return new($"raise:{ordered}", files, interval, (item, _, _) => Plan(item, latest))
        {
            Ended = pass =>
            {
                if (!_hasRaised && pass.Deferred == 0)
                    _finished = ordered;
                _hasRaised = false;
            },
        };
    }

    public Revision Revise(ServiceContext facts) =>
        _finished is not null && _finished == OrderedAt(facts)
            ? Revision.Remove(DefaultReplicas.Section, DefaultReplicas.RaisingKey)
            : Revision.None;

    private Job? Plan(SourceItem item, Instant latest) =>
        item.Entry?.File is { IsLink: false, Content.Layout.Stripes: 1 } file && file.Times.Born <= latest
            ? new Job("raise the number of replicas", start => new RaiseReplicasJob(item, start))
            {
                Ended = answer => _hasRaised |= answer is JobResult { WasDegraded: true },
            }
            : null;
}
