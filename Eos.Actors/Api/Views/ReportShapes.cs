using System.ComponentModel;
using Eos.Wire;
using static Eos.Fst.FstProtocol;

namespace Eos.Api;

/// <summary>The codecs of filesystem reports.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ReportShapes
{
    public static readonly Shape<FsSystem> System = FsSystem.Codec;

    public static readonly Shape<FsReport> Report = FsReport.Codec;
}
