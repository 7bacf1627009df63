using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>The record with which a preview answers.</summary>
internal static class PreviewRecord
{
    /// <param name="isHarmful">Whether the client should ask before it goes on.</param>
    public static AdminRecord Of(IEnumerable<string> lines, bool isHarmful) =>
        AdminRecord.Empty.Add("harmful", isHarmful ? 1ul : 0).Add("text", string.Join("; ", lines));
}
