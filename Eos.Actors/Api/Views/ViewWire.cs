using System.ComponentModel;
using Eos.Wire;

namespace Eos.Api;

/// <summary>The codecs of the filesystem, node, group and space views in gateway responses.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ViewWire
{
    public static readonly Shape<FsView> Fs = FsView.Codec;

    public static readonly Shape<NodeView> Node = NodeView.Codec;

    public static readonly Shape<GroupView> Group = GroupView.Codec;

    public static readonly Shape<SpaceView> Space = SpaceView.Codec;
}
