using System.ComponentModel;
using Eos.Raft;
using static Eos.Kv.KvProtocol;

namespace Eos.Kv;

/// <summary>An entry submitted to the log, encoded once. The callback runs once, on any thread.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class KvSubmission(IEntry entry, Action<KvFate> told) : ISubmission
{
    /// <summary>The original entry, which the proposing member applies instead of decoding the bytes.</summary>
    public IEntry Asked => entry;

    public ReadOnlyMemory<byte> Entry { get; } = KvWire.Encode(entry);

    public void Applied(object outcome) => told(new KvFate(KvFateKind.Done, outcome, null, null));

    public void Refused(MemberId? leader, string why) => told(new KvFate(KvFateKind.Refused, null, leader, why));

    public void Unknown(string why) => told(new KvFate(KvFateKind.Unknown, null, null, why));
}
