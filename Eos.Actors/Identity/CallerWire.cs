using System.ComponentModel;
using Eos.Wire;

namespace Eos.Identity;

/// <summary>The codecs of callers and names. A caller with only a uid and a gid takes two fields.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class CallerWire
{
    public static readonly Shape<string> NameShape = new("name", (v, w) => w.Text(1, v), r => r.Text(1));

    public static readonly Shape<Caller> Shape = Caller.Codec;
}
