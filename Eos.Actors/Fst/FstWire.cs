using System.ComponentModel;
using Eos.Wire;

namespace Eos.Fst;

/// <summary>The wire format of the messages between directories, filesystems and views.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class FstWire
{
    public static IEnumerable<Manifest> Manifests => FstProtocol.Manifests;
}
