using System.ComponentModel;
using Eos.Raft;
using static Eos.Kv.KvProtocol;

namespace Eos.Kv;

/// <summary>A pending query to the state machine. The callback runs once, on any thread.</summary>
/// <param name="room">
/// The budget for replies to data commands; only the first commands that fit get a reply. If null, all get one, limited
/// as for an entry.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class KvReading(IQuestion question, Action<KvFate> told, IReplyRoom? room = null) : IReading
{
    public IQuestion Question => question;

    public IReplyRoom? Room => room;

    public void Answered(object answer) => told(new KvFate(KvFateKind.Done, answer, null, null));

    public void Refused(MemberId? leader, string why) => told(new KvFate(KvFateKind.Refused, null, leader, why));
}
