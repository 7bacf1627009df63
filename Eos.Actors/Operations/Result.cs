using System.ComponentModel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// The value from a step of an operation, or the response that ends the operation. Errors are not exceptions, because
/// lookups of missing files are frequent and unwinding a few async methods costs a fifth of a <c>stat</c>.
/// </summary>
/// <param name="Value">The value, which is valid only if <c>End</c> is null.</param>
/// <param name="End">The final response, usually an error, or null if the operation continues.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Result<T>(T Value, IFinal? End)
{
    public Result(IFinal end)
        : this(default!, end) { }

    public static implicit operator Result<T>(T value) => new(value, null);

    public static implicit operator Result<T>(Refused refused) => new(refused);
}
